import t from 'tap';
import { exec, threeGroups } from './three-groups.ts';

const numbers = (count) => Array.from({ length: count }, (_, i) => `${i}`);
const texts = ({ heard }) => heard.map((message) => message.at(-1));

for (const [victim, whose] of ['subscriber', 'publisher'].entries()) {
  t.test(`the leader of the ${whose}'s group dies: each message arrives once`, async (t) => {
    const { s, connect, follower, until } = threeGroups(1, [3, 3, 1]);
    const subscriber = connect();
    const publisher = connect(follower(1));
    subscriber.call('SUBSCRIBE', 'results');
    // As Celery stores a result.
    const store = (n) => [
      ['SET', 'c', n],
      ['PUBLISH', 'results', n],
    ];
    const { raft } = follower(1).server.node.replica;
    exec(publisher, ...store(0));
    s.pass(50);
    const { last } = raft;
    for (const words of [['MULTI'], ...store(1), ['EXEC']]) publisher.send(...words);
    until(() => raft.last > last);
    s.leader(victim).crash('power');
    t.same(numbers(4).map(() => publisher.next())[3], ['OK', 0]);
    for (const n of numbers(6).slice(2)) exec(publisher, ...store(n));
    s.pass(5000);
    t.same(texts(subscriber), numbers(6));
  });
}

t.test('a link breaks between messages that have no entry', async (t) => {
  const { s, connect, follower } = threeGroups(2);
  const subscriber = connect();
  const publisher = connect(s.leader(1));
  subscriber.call('PSUBSCRIBE', '*');
  for (const n of numbers(6)) {
    if (n === '2') s.simulation.network.cut(follower().machine.name, s.leader(1).machine.name);
    if (n === '5') s.simulation.network.healAll();
    publisher.call('PUBLISH', 'news', n);
    s.pass(n < '2' ? 5 : 4000);
  }
  t.same(texts(subscriber), numbers(6));
});

for (const level of ['2', '3']) {
  t.test(`level ${level}: subscribers of both ports hear a message once`, async (t) => {
    const { s, connect } = threeGroups(3, [3, 1, 1], ['--raft.max-feature-level', level]);
    const subscribers = s.nodes.flatMap((node) => [connect(node), connect(node, 6379)]);
    const ofShard = connect();
    for (const subscriber of subscribers) subscriber.call('SUBSCRIBE', 'news');
    ofShard.call('SSUBSCRIBE', 'a');
    for (const n of numbers(3)) {
      connect(s.leader(Number(n))).call('PUBLISH', 'news', n);
      connect(s.leader(Number(n))).call('SPUBLISH', 'a', n);
      s.pass(100);
    }
    for (const subscriber of [...subscribers, ofShard]) t.same(texts(subscriber), numbers(3));
  });
}
