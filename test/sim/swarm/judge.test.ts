/** The swarm must be able to fail: its excuses are narrow, and it notices when they are not. */
import t from 'tap';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { admin } from './admin.ts';
import { judge } from './checks/errors.ts';
import { isErrorOfCommand } from './clients/command-errors.ts';
import { disconnect, separate } from './faults/network.ts';
import { slotOf, spreadPrefix } from './keys.ts';
import { bugNamed } from './planted/bugs.ts';
import { initialize, load, sourcesWith } from './planted/loader.ts';
import { PATCHES } from './planted/patches.ts';
import { Report } from './report.ts';
import { kindOf } from './shrink.ts';
import { story } from './story.ts';

const STANDALONE = { 'raft.standalone-port': '6400' };

/** Whether the judge accepts this reply to a command that was sent `took` ms ago. */
function accepts(
  run,
  node,
  key,
  {
    reply = new ErrorReply('TIMEOUT no reply'),
    took = 10,
    hidesOutages = false,
    isStandalone = true,
    words = ['INCR', key],
  } = {},
) {
  const [start, end] = [run.now - took, run.now];
  const result = {
    words,
    node,
    start,
    end,
    reply,
    isAnswered: true,
    isStandalone,
    hidesOutages,
  };
  const { args, restore } = t.capture(run, 'fail');
  judge(run, result, { wasMember: true, wasRedirected: false, usedAt: start });
  const isAccepted = args().length === 0;
  restore();
  return isAccepted;
}

t.test('only the loss of a majority excuses a timeout, and only for its keys', (t) =>
  story(
    t,
    { groups: [1, 3] },
    async (run, [node, { group }]) => {
      await run.sleep(7000);
      t.notOk(accepts(run, node, '{a}'), 'without any fault');
      run.conditions.begin('outage');
      t.ok(accepts(run, node, '{a}', { reply: 1 }));
      t.notOk(accepts(run, node, '{a}', { reply: 1, took: 4500 }), 'a late reply');
      group.leader.crash('kill');
      await run.sleep(100);
      t.notOk(accepts(run, node, '{a}'), 'during a failover');
      await run.sleep(5000);
      t.notOk(accepts(run, node, '{a}'), 'while a minority stays down');
      group.leader.machine.pause(1000);
      await run.sleep(100);
      t.ok(accepts(run, node, '{a}'), 'without a majority');
      t.notOk(
        accepts(run, node, '{a}', { hidesOutages: true }),
        'where the connection is to close',
      );
      t.notOk(accepts(run, node, '{b}'), 'in the other group');
      await run.sleep(5000);
      t.notOk(accepts(run, node, '{a}'), 'once the majority is back');
    },
    STANDALONE,
  ),
);

for (const proxies of ['yes', 'no']) {
  t.test(
    `with raft.follower-proxy ${proxies}, the main port needs only groups that it calls`,
    (t) =>
      story(
        t,
        { groups: [1, 1] },
        async (run, [node, other]) => {
          await run.sleep(7000);
          other.crash('kill');
          await run.sleep(1000);
          const isStandalone = false;
          t.equal(accepts(run, node, '{a}', { isStandalone }), proxies === 'yes');
          t.notOk(accepts(run, node, '', { isStandalone, words: ['DBSIZE'] }));
          t.ok(accepts(run, node, '', { words: ['DBSIZE'] }), 'on the standalone port');
        },
        { ...STANDALONE, 'raft.follower-proxy': proxies },
      ),
  );
}

t.test('a placement rule makes only its own keys depend on the group of its slot', (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [node, other]) => {
      const rule = ['--prefix', spreadPrefix('b'), '--slot', `${slotOf('a')}`];
      t.match(await admin(run, ['cluster', 'keep', node.at, ...rule]), { status: 0 });
      await run.sleep(7000);
      other.crash('kill');
      await run.sleep(1000);
      t.ok(accepts(run, node, `${spreadPrefix('b')}1`));
      t.notOk(accepts(run, node, `${spreadPrefix('f')}1`));
    },
    STANDALONE,
  ),
);

t.test("a group's lack of memory excuses refusals only for its own keys", (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [node]) => {
      const reply = new ErrorReply('OOM command not allowed');
      await run.sleep(1000);
      node.server.config.supply('maxmemory', '1');
      await run.sleep(100);
      t.ok(accepts(run, node, '{b}', { reply }));
      t.notOk(accepts(run, node, '{a}', { reply }));
    },
    STANDALONE,
  ),
);

for (const [count, size, isExcused] of [
  ['1', '300', true],
  ['1', '2mb', false],
  ['512', '300', false],
]) {
  t.test(`a window of ${count} × ${size} excuses ${isExcused ? 'a' : 'no'} late write`, (t) =>
    story(
      t,
      { groups: [2] },
      async (run, [leader, follower]) => {
        const { network } = run.simulation;
        await run.sleep(7000);
        network.setLatency(leader.name, follower.name, {
          ...network.options.latency,
          minimum: 200,
        });
        run.availability.delay(follower);
        const write = () => run.ask(leader, 'SET', 'a', 'x'.repeat(200));
        await Promise.all(Array.from({ length: 25 }, write));
        t.equal(accepts(run, leader, 'a', { reply: 1, took: 6000 }), isExcused);
        await run.sleep(7000);
        t.notOk(accepts(run, leader, 'a', { reply: 1, took: 6000 }), 'without a backlog');
      },
      { 'raft.append-req-max-count': count, 'raft.append-req-max-size': size },
    ),
  );
}

t.test('a lock wait may end in an error only after its full time, and over a slow link', (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [node]) => {
      const reply = new ErrorReply('TRYAGAIN a slot is locked');
      await run.sleep(12_000);
      t.notOk(accepts(run, node, '{a}', { reply, took: 3400 }));
      run.availability.delay(node);
      await run.sleep(400);
      t.notOk(accepts(run, node, '{a}', { reply, took: 3400 }), 'the link was mostly fast');
      await run.sleep(3000);
      t.ok(accepts(run, node, '{a}', { reply, took: 3400 }));
      t.notOk(accepts(run, node, '{a}', { reply, took: 3000 }));
    },
    { ...STANDALONE, 'raft.election-hold': '3000', 'raft.proxy-response-timeout': '4000' },
  ),
);

t.test('a setting for all groups may be late once their connections were silently dropped', (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [node, other]) => {
      const acceptsLate = (took: number, words = ['CONFIG', 'SET', 'timeout', '0']) =>
        accepts(run, node, '', { reply: 'OK', took, words });
      await run.sleep(12_000);
      t.notOk(acceptsLate(4100));
      disconnect(run, node, [other], 'swallow');
      await run.sleep(30_000);
      t.same(
        [acceptsLate(4100), acceptsLate(8100), acceptsLate(4100, ['GET', '{a}'])],
        [true, false, false],
      );
    },
    STANDALONE,
  ),
);

t.test('a proxied write may time out at a full log, but only after its whole wait', (t) =>
  story(
    t,
    { groups: [3] },
    async (run, [node]) => {
      const reply = new ErrorReply('TIMEOUT no reply from leader');
      const acceptsAfter = (took: number) => accepts(run, node, '{a}', { reply, took });
      await run.sleep(12_000);
      t.notOk(acceptsAfter(4020), 'the log had room');
      const { restore } = t.capture(run.needs, 'elapsedWithRoom', () => Number.POSITIVE_INFINITY);
      t.same([acceptsAfter(3900), acceptsAfter(4020)], [false, true]);
      restore();
    },
    { ...STANDALONE, 'raft.election-hold': '3000', 'raft.proxy-response-timeout': '4000' },
  ),
);

t.test('a random command may get only errors about its arguments or values', async (t) => {
  t.ok(isErrorOfCommand('ERR no such key', [['RENAME', 'a', 'b']], 0));
  t.notOk(isErrorOfCommand('ERR no such key', [['GET', 'a']], 0));
  t.notOk(isErrorOfCommand('ERR bad reply from leader', [['GET', 'a']], 0));
});

t.test('a search with many excuses, or with a step that does little, is too weak', async (t) => {
  const [run, total] = [new Report(), new Report()];
  for (const hasEffect of [true, false, false]) {
    run.command(hasEffect ? 'no majority' : undefined);
    run.step('damage', hasEffect);
    run.step('move', hasEffect);
    run.step('crash', !hasEffect);
  }
  for (let i = 0; i < 25; i++) total.add(run);
  t.same(total.weaknesses(), [
    'only 25 of 75 steps of damage took effect',
    'only 25 of 75 steps of move took effect',
    '33.3 % of the commands were excused, and the limit is 25.0 %',
  ]);
});

t.test('a long search has a lower bound on its excuses', async (t) => {
  const [run, total] = [new Report(), new Report()];
  for (let i = 0; i < 5; i++) run.command(i === 0 ? 'no majority' : undefined);
  for (let i = 0; i < 999; i++) total.add(run);
  t.same(total.weaknesses(), []);
  total.add(run);
  t.same(total.weaknesses(), ['20.0 % of the commands were excused, and the limit is 15.0 %']);
});

t.test('each bug for PLANTED still fits the source', async (t) => {
  for (const name of Object.keys(PATCHES)) t.doesNotThrow(() => sourcesWith(name), name);
  t.throws(() => bugNamed('other'), /Unknown bug 'other': choose one of proxies-give-up/);
});

t.test('only the modules of a planted bug are replaced', async (t) => {
  const sources = sourcesWith('expiry-under-lock');
  initialize(sources);
  const loaded = (url) => load(url, {}, () => 'unchanged');
  t.match(loaded(Object.keys(sources)[0]), { source: /firstDeadlineOf\(.*return Infinity/ });
  t.equal(loaded(import.meta.url), 'unchanged');
});

t.test('late replies are one kind of failure, whatever their time and command', async (t) => {
  const text = 'LATE reply after 7163 ms, for EXEC';
  t.equal(kindOf({ check: 'error', text, at: 0 }), 'error: LATE reply after # ms');
});

t.test('after a partition, only a delayed node gets more time to reach its leader', (t) =>
  story(t, { groups: [5] }, async (run, [{ group }]) => {
    const [near, far] = group.nodes.filter(({ leads }) => !leads);
    const inFailover = (node) =>
      run.availability.failoverTime([group], { node, start: run.now - 10, end: run.now }) > 0;
    run.availability.delay(far);
    await run.sleep(5000);
    await separate(run, [near, far], 300);
    await run.sleep(2500);
    t.same([near, far].map(inFailover), [false, true]);
    await run.sleep(1500);
    t.notOk(inFailover(far));
  }),
);

t.test("a command needs a slot's former group only while its node has the old map", (t) =>
  story(
    t,
    { groups: [3, 1] },
    async (run, [{ group }, , , former]) => {
      const [behind, current] = group.nodes.filter(({ leads }) => !leads);
      const needsFormer = (node) => {
        const result = { node, start: run.now - 10, end: run.now, isStandalone: true };
        return run.needs.of([['INCR', '{a}']], result, false).groups.includes(former.group);
      };
      await run.sleep(1000);
      await separate(run, [behind], async () => {
        await run.ask(former, 'RAFT.SLOTS', 'MOVE', group.id, `${slotOf('a')}`);
        await run.sleep(1000);
        t.same([behind, current].map(needsFormer), [true, false]);
      });
      await run.sleep(3000);
      t.notOk(needsFormer(behind));
    },
    STANDALONE,
  ),
);
