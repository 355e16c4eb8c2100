/** Users are part of the dataset: what is said on one node holds on all. */
import t from 'tap';
import { handOver, Pending, pass, pipeline, type Scene, scene } from '../scene.ts';
import type { SimClient } from '../sim-client.ts';

function loggedIn(
  { cluster }: Scene,
  address: Scene['leader']['address'],
  user: string,
): SimClient {
  return cluster.client([address], 0, true, [['AUTH', user, 'secret']]);
}

t.test('a user made on one node can do on every node what it may', async (t) => {
  const all = scene(1);
  const { cluster, relayed, leader, followers } = all;
  cluster.ask(relayed, ['SET', 'box:1', 'red']);
  const rules = ['on', '>secret', '~box:*', '+get', '+eval', '+multi', '+exec', '+acl|whoami'];
  cluster.ask(relayed, ['ACL', 'SETUSER', 'viewer', ...rules]);
  pass(cluster, 300);
  for (const { address } of [leader, ...followers]) {
    const client = loggedIn(all, address, 'viewer');
    t.equal(cluster.ask(client, ['ACL', 'WHOAMI']), 'viewer');
    t.equal(cluster.ask(client, ['GET', 'box:1']), 'red');
    for (const words of [
      ['GET', 'bag:1'],
      ['SET', 'box:1', 'blue'],
    ]) {
      const refused = new Pending(client, ...words);
      pass(cluster, 100);
      t.equal(refused.reply, 'NOPERM', words.join(' '));
    }
    const script = new Pending(client, 'EVAL', "return redis.call('SET', 'box:1', 'blue')", '0');
    const reader = new Pending(client, 'EVAL', "return redis.call('GET', 'box:1')", '0');
    pass(cluster, 100);
    t.equal(script.reply, 'ERR', 'inside a script the same holds');
    t.equal(reader.reply, 'red');
  }
});

t.test('a follower waits for news before it refuses a login', async (t) => {
  const all = scene(9);
  const { cluster, relayed, followers } = all;
  const [{ address } = all.leader] = followers;
  cluster.ask(relayed, ['ACL', 'SETUSER', 'viewer', 'on', '>secret', '+acl|whoami']);
  // On the node that has just answered, and that need not have applied it.
  const right = new Pending(cluster.client([address]), 'AUTH', 'viewer', 'secret');
  const wrong = new Pending(cluster.client([address]), 'AUTH', 'viewer', 'guess');
  pass(cluster, 300);
  t.equal(right.reply, 'OK');
  t.equal(wrong.reply, 'WRONGPASS');
});

t.test('a deleted user is cut off everywhere, and a new leader knows the users', async (t) => {
  const all = scene(2);
  const { cluster, direct, leader, followers } = all;
  const [next] = followers;
  if (next === undefined) throw new Error('there are two');
  for (const name of ['one', 'two']) {
    cluster.ask(direct, ['ACL', 'SETUSER', name, 'on', '>secret', '~*', '+@all']);
  }
  pass(cluster, 300);
  const clients = [leader, ...followers].map(({ address }) => loggedIn(all, address, 'one'));
  for (const client of clients) t.equal(cluster.ask(client, ['ACL', 'WHOAMI']), 'one');
  t.equal(cluster.ask(direct, ['ACL', 'DELUSER', 'one', 'nobody']), 1);
  pass(cluster, 500);
  for (const { server } of [leader, ...followers]) {
    const users = [...(server?.clients.all() ?? [])].map(({ session }) => session.user);
    t.notOk(users.includes('one'));
  }
  handOver(cluster, next);
  t.equal(cluster.ask(loggedIn(all, next.address, 'two'), ['ACL', 'WHOAMI']), 'two');
});

t.test('a new user does not inherit the connections of a deleted one', async (t) => {
  const all = scene(10);
  const { cluster, direct, leader, followers } = all;
  const rules = ['on', '>secret', '+acl|whoami'];
  for (const name of ['ann', 'bob']) cluster.ask(direct, ['ACL', 'SETUSER', name, ...rules]);
  pass(cluster, 300);
  for (const { address } of [leader, ...followers]) {
    cluster.ask(loggedIn(all, address, 'ann'), ['ACL', 'WHOAMI']);
    cluster.ask(loggedIn(all, address, 'bob'), ['ACL', 'WHOAMI']);
  }
  // In one go, so that no node sees the time between.
  const anew = ['ACL', 'SETUSER', 'ann', 'on', '>other', '+@all'];
  pipeline(cluster, direct, ['ACL', 'DELUSER', 'ann'], anew);
  pass(cluster, 300);
  for (const { server } of [leader, ...followers]) {
    const users = [...(server?.clients.all() ?? [])].map(({ session }) => session.user);
    t.same([users.includes('ann'), users.includes('bob')], [false, true]);
  }
});

t.test('who deletes himself hears that it worked, and is cut off', async (t) => {
  const all = scene(11);
  const { cluster, direct, leader, followers } = all;
  for (const { address, server } of [leader, ...followers]) {
    cluster.ask(direct, ['ACL', 'SETUSER', 'ann', 'on', '>secret', '+@all']);
    pass(cluster, 300);
    const ann = loggedIn(all, address, 'ann');
    t.equal(cluster.ask(ann, ['ACL', 'DELUSER', 'ann']), 1);
    pass(cluster, 300);
    const users = [...(server?.clients.all() ?? [])].map(({ session }) => session.user);
    t.notOk(users.includes('ann'));
  }
});

t.test('an administrator need not be allowed everything', async (t) => {
  const all = scene(4);
  const { cluster, direct, leader } = all;
  cluster.ask(direct, ['ACL', 'SETUSER', 'boss', 'on', '>secret', '+@admin']);
  pass(cluster, 300);
  const boss = loggedIn(all, leader.address, 'boss');
  cluster.ask(boss, ['ACL', 'SETUSER', 'clerk', 'on']);
  t.same(cluster.ask(direct, ['ACL', 'USERS']), ['boss', 'clerk', 'default']);
});

t.test('who may not listen any more is disconnected', async (t) => {
  const all = scene(5);
  const { cluster, direct, leader } = all;
  cluster.ask(direct, ['ACL', 'SETUSER', 'ear', 'on', '>secret', '&news:*', '+@all']);
  pass(cluster, 300);
  const ear = loggedIn(all, leader.address, 'ear');
  cluster.ask(ear, ['SUBSCRIBE', 'news:1']);
  const listeners = (): number | undefined => leader.server?.pubsub.subscriptions.sessions().size;
  cluster.ask(direct, ['ACL', 'SETUSER', 'ear', '&more']);
  pass(cluster, 300);
  t.equal(listeners(), 1);
  cluster.ask(direct, ['ACL', 'SETUSER', 'ear', 'resetchannels']);
  pass(cluster, 300);
  t.equal(listeners(), 0);
});

t.test('who waits for what is now forbidden does not get it', async (t) => {
  const all = scene(12);
  const { cluster, direct, leader, followers } = all;
  for (const name of ['ann', 'bob']) {
    cluster.ask(direct, ['ACL', 'SETUSER', name, 'on', '>secret', '~*', '+blpop']);
  }
  pass(cluster, 300);
  for (const { address } of [leader, ...followers]) {
    const [ann, bob] = ['ann', 'bob'].map((name) => {
      return new Pending(loggedIn(all, address, name), 'BLPOP', `for:${name}`, '0');
    });
    pass(cluster, 300);
    cluster.ask(direct, ['ACL', 'SETUSER', 'ann', 'resetkeys']);
    pass(cluster, 300);
    cluster.ask(direct, ['RPUSH', 'for:ann', 'secret']);
    cluster.ask(direct, ['RPUSH', 'for:bob', 'job']);
    pass(cluster, 300);
    // Its own node closes the connection; the leader ends a relayed wait even before that.
    t.match(ann?.reply, /^(unknown|UNBLOCKED)$/);
    t.same(bob?.reply, ['for:bob', 'job']);
    t.equal(cluster.ask(direct, ['DEL', 'for:ann']), 1, 'it is still there');
    cluster.ask(direct, ['ACL', 'SETUSER', 'ann', '~*']);
    pass(cluster, 300);
  }
});

t.test('no password gets into the log', async (t) => {
  const { cluster, direct } = scene(3);
  cluster.ask(direct, ['ACL', 'SETUSER', 'one', 'on', '>secret']);
  const listed = cluster.ask(direct, ['ACL', 'LIST']);
  t.notMatch(JSON.stringify(listed), /secret/);
});

t.test('a node that starts lets nobody in without a password while it reads its log', async (t) => {
  const all = scene(6);
  const { cluster, direct, leader, followers } = all;
  cluster.ask(direct, ['ACL', 'SETUSER', 'boss', 'on', '>secret', '~*', '&*', '+@all']);
  cluster.ask(direct, ['ACL', 'SETUSER', 'default', 'off']);
  pass(cluster, 500);
  for (const node of [leader, ...followers]) node.crash('kill');
  leader.restart();
  pass(cluster, 200);
  const stranger = new Pending(cluster.client([leader.address]), 'CONFIG', 'GET', 'dir');
  pass(cluster, 200);
  t.equal(stranger.reply, 'NOAUTH');
  const guess = new Pending(cluster.client([leader.address]), 'AUTH', 'default', 'anything');
  pass(cluster, 11_000);
  t.equal(guess.reply, 'WRONGPASS');
});

t.test('EXEC asks again what a user may do', async (t) => {
  const all = scene(7);
  const { cluster, direct, leader } = all;
  cluster.ask(direct, ['ACL', 'SETUSER', 'clerk', 'on', '>secret', '~*', '+@all']);
  pass(cluster, 300);
  const clerk = loggedIn(all, leader.address, 'clerk');
  cluster.ask(clerk, ['MULTI']);
  cluster.ask(clerk, ['SET', 'a', '1']);
  cluster.ask(direct, ['ACL', 'SETUSER', 'clerk', '-set']);
  pass(cluster, 100);
  const refused = new Pending(clerk, 'EXEC');
  pass(cluster, 100);
  t.match(String(refused.reply), /NOPERM|EXECABORT/);
  t.equal(cluster.ask(direct, ['EXISTS', 'a']), 0);
});

for (const rule of ['off', '-@admin']) {
  t.test(`a node that starts from a snapshot knows its users (default ${rule})`, async (t) => {
    const all = scene(8);
    const { cluster, direct, leader, followers } = all;
    cluster.ask(direct, ['ACL', 'SETUSER', 'boss', 'on', '>secret', '~*', '&*', '+@all']);
    cluster.ask(direct, ['SAVE']);
    cluster.ask(direct, ['ACL', 'SETUSER', 'default', rule]);
    cluster.ask(loggedIn(all, leader.address, 'boss'), ['SAVE']);
    pass(cluster, 500);
    for (const node of [leader, ...followers]) node.crash('kill');
    for (const node of [leader, ...followers]) node.restart();
    for (let i = 0; i < 50; i++) {
      const stranger = new Pending(cluster.client([leader.address]), 'CONFIG', 'GET', 'dir');
      pass(cluster, 20);
      t.notOk(Array.isArray(stranger.reply), 'nobody may more than the default user');
    }
    pass(cluster, 3000);
    t.equal(cluster.ask(loggedIn(all, leader.address, 'boss'), ['ACL', 'WHOAMI']), 'boss');
  });
}

t.test('a change of users holds on every node once it is acknowledged', async (t) => {
  for (let seed = 20; seed < 25; seed++) {
    const { cluster, relayed, followers } = scene(seed);
    const clients = followers.map(({ address }) => cluster.client([address]));
    for (const client of clients) cluster.ask(client, ['PING']);
    for (const [i, client] of [...clients, ...clients].entries()) {
      cluster.ask(relayed, ['ACL', 'SETUSER', 'ann', 'on', 'resetpass', `>secret${i + 1}`]);
      t.same(pipeline(cluster, client, ['AUTH', 'ann', `secret${i}`]), ['WRONGPASS']);
    }
    const together = pipeline(
      cluster,
      relayed,
      ['ACL', 'SETUSER', 'default', '-echo'],
      ['ECHO', 'x'],
    );
    t.same(together, ['OK', 'NOPERM']);
  }
});

t.test('a follower that lags behind lends nobody rights that are gone', async (t) => {
  const all = scene(25);
  const { cluster, direct, relayed, followers } = all;
  const [{ address } = all.leader] = followers;
  cluster.ask(direct, ['ACL', 'SETUSER', 'ann', 'on', '>secret', '~*', '&*', '+@all']);
  const ann = loggedIn(all, address, 'ann');
  cluster.ask(ann, ['SET', 'k', 'old']);
  cluster.ask(relayed, ['CONFIG', 'SET', 'raft.log-disable-apply', 'yes']);
  cluster.ask(direct, ['ACL', 'SETUSER', 'ann', '-set', '-acl']);
  t.same(pipeline(cluster, ann, ['SET', 'k', 'new'], ['ACL', 'SETUSER', 'ann', '+set']), [
    'NOPERM',
    'NOPERM',
  ]);
  pipeline(cluster, ann, ['EVAL', "return redis.call('SET', 'k', 'new')", '0']);
  pipeline(cluster, ann, ['MULTI'], ['SET', 'k', 'new'], ['EXEC']);
  t.equal(cluster.ask(ann, ['GET', 'k']), 'old');
  cluster.ask(direct, ['ACL', 'DELUSER', 'ann']);
  t.same(pipeline(cluster, ann, ['GET', 'k']), ['NOPERM']);
  t.equal(cluster.ask(relayed, ['GET', 'k']), 'old', 'others go on');
});

t.test('CLIENT KILL finds the connections of any user', async (t) => {
  const all = scene(26);
  const { cluster, direct, leader } = all;
  cluster.ask(direct, ['ACL', 'SETUSER', 'ann', 'on', '>secret', '+ping']);
  cluster.ask(loggedIn(all, leader.address, 'ann'), ['PING']);
  t.equal(cluster.ask(direct, ['CLIENT', 'KILL', 'USER', 'ann']), 1);
});

t.test('rules may name SENTINEL, though the port for data does not know it', async (t) => {
  const { cluster, direct } = scene(27);
  const rules = ['+sentinel', '-sentinel|failover', '+sentinel|nonsense'];
  const replies = pipeline(
    cluster,
    direct,
    ...rules.map((rule) => ['ACL', 'SETUSER', 'ann', rule]),
  );
  t.same(replies, ['OK', 'OK', 'ERR']);
});

t.test('users of the configuration are the first ones, and do not come back', async (t) => {
  const all = scene(28, ['--user', 'ann', 'on', '>secret', '~box:*', '+get']);
  const { cluster, direct } = all;
  for (const { address } of cluster.nodes) {
    const replies = pipeline(
      cluster,
      loggedIn(all, address, 'ann'),
      ['GET', 'box:1'],
      ['GET', 'bag:1'],
    );
    t.same(replies, [null, 'NOPERM']);
  }
  t.equal(cluster.ask(direct, ['ACL', 'DELUSER', 'ann']), 1);
  for (const node of all.followers) handOver(cluster, node);
  pass(cluster, 500);
  t.same(cluster.ask(direct, ['ACL', 'USERS']), ['default']);
});

t.test('a deleted user that waits through a lagging follower takes nothing', async (t) => {
  const all = scene(29);
  const { cluster, direct, relayed, followers } = all;
  const [{ address } = all.leader] = followers;
  cluster.ask(direct, ['ACL', 'SETUSER', 'ann', 'on', '>secret', '~*', '&*', '+@all']);
  const waiting = new Pending(loggedIn(all, address, 'ann'), 'BLPOP', 'q', '0');
  pass(cluster, 100);
  cluster.ask(relayed, ['CONFIG', 'SET', 'raft.log-disable-apply', 'yes']);
  cluster.ask(direct, ['ACL', 'DELUSER', 'ann']);
  t.same(pipeline(cluster, direct, ['RPUSH', 'q', 'x'], ['LLEN', 'q']), [1, 1]);
  t.not(waiting.reply, 'nothing yet');
});

t.test('the held command of a deleted user does not run when its node comes to lead', async (t) => {
  const all = scene(30);
  const { cluster, direct, relayed, followers } = all;
  const [follower = all.leader] = followers;
  cluster.ask(direct, ['ACL', 'SETUSER', 'ann', 'on', '>secret', '~*', '&*', '+@all']);
  const ann = loggedIn(all, follower.address, 'ann');
  cluster.ask(ann, ['PING']);
  cluster.ask(relayed, ['CONFIG', 'SET', 'raft.log-disable-apply', 'yes']);
  cluster.ask(direct, ['ACL', 'DELUSER', 'ann']);
  cluster.ask(direct, ['RAFT.TRANSFER_LEADER', String(follower.server?.node.replica?.self)]);
  ann.send(['SET', 'k', 'v'], () => {});
  pass(cluster, 50);
  cluster.ask(relayed, ['CONFIG', 'SET', 'raft.log-disable-apply', 'no']);
  pass(cluster, 100);
  t.equal(cluster.ask(relayed, ['GET', 'k']), null);
});
