/** What a gateway's login may do, and how its clients log in. */
import t from 'tap';
import { rulesOf, userNames } from '../../../src/commands/acl/stored-users.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { bootGateway, logOf, oneGroup } from './gateway.ts';

const NODES = ['--raft.cluster-password', 'of-nodes'];
const LOGIN = ['--masteruser', 'gateway', '--masterauth', 'of-gateways'];

/** A cluster as the checklist of docs/security.md has it. */
function secured(seed: number, rules = '~* &* +raft.gateway') {
  const scene = oneGroup(seed, NODES);
  const boss = scene.atLeader();
  const setUser = (line) => boss.call('ACL', 'SETUSER', ...line.split(' '));
  setUser('boss on >of-boss ~* &* +@all');
  setUser('shop on >of-shop ~shop:* &shop:* +@all -@dangerous');
  setUser(`gateway on >of-gateways ${rules}`);
  boss.call('AUTH', 'boss', 'of-boss');
  setUser('default off');
  const logIn = (gateway, name) => {
    const client = scene.through(gateway);
    t.equal(client.call('AUTH', name, `of-${name}`), 'OK');
    return client;
  };
  return { ...scene, boss, setUser, logIn };
}

/** Returns the message with which the gateway's start fails. */
function failedStart({ simulation, pass }, nodes, options) {
  try {
    bootGateway(simulation, nodes, options);
    pass(10_000);
  } catch (error) {
    return String(error.cause ?? error);
  }
  return 'it has started';
}

t.test(
  "clients have the permissions of their users, and the gateway has nobody's password",
  (t) => {
    const { start, through, logIn } = secured(1);
    const gateway = start(LOGIN);
    const stranger = through(gateway);
    t.match(stranger.call('GET', 'k'), /^-NOAUTH/);
    for (const login of [
      ['shop', 'wrong'],
      ['nobody', 'x'],
      ['default', 'of-nodes'],
    ])
      t.match(stranger.call('AUTH', ...login), /^-WRONGPASS/);
    const shop = logIn(gateway, 'shop');
    t.equal(shop.call('SET', 'shop:k', 1), 'OK');
    t.match(shop.call('SET', 'k', 1), /^-NOPERM/);
    t.match(shop.call('SUBSCRIBE', 'news'), /^-NOPERM/);
    t.match(shop.call('EVAL', "return redis.call('GET', 'k')", 0), /No permissions/);
    const { mirror } = gateway.server.node;
    const users = userNames(mirror).map((name) => rulesOf(mirror, name));
    t.equal(users.length, 4);
    t.notMatch(users.join(' '), '#');
    t.end();
  },
);

t.test('a change of users holds on a gateway once it is answered', (t) => {
  const { start, through, logIn, setUser, boss, pass } = secured(2);
  const gateway = start(LOGIN);
  const [shop, subscriber] = [logIn(gateway, 'shop'), logIn(gateway, 'shop')];
  subscriber.call('SUBSCRIBE', 'shop:news');
  pass(20_000);
  setUser('shop resetpass >new resetchannels');
  t.match(through(gateway).call('AUTH', 'shop', 'of-shop'), /^-WRONGPASS/);
  t.equal(through(gateway).call('AUTH', 'shop', 'new'), 'OK');
  t.ok(subscriber.isClosed);
  t.equal(shop.call('SET', 'shop:k', 1), 'OK', 'a login outlasts its password');
  boss.call('ACL', 'DELUSER', 'shop');
  t.equal(shop.call('PING'), 'closed');
  t.end();
});

t.test("an administrator's command needs the permission of the gateway's user too", (t) => {
  const { start, logIn, setUser } = secured(3);
  const boss = logIn(start(LOGIN), 'boss');
  for (const command of [
    'ACL SETUSER x on',
    'ACL LIST',
    'CONFIG SET maxmemory 1',
    'CLIENT PAUSE 1',
    'CLIENT LIST',
  ])
    t.match(
      boss.call(...command.split(' ')),
      /^-NOPERM The gateway's user gateway .* give that user \+/,
    );
  setUser('gateway +config|get +acl|setuser');
  t.same(boss.call('CONFIG', 'GET', 'raft.cluster-password'), [
    'raft.cluster-password',
    '(redacted)',
  ]);
  t.same(
    boss.pipeline([['ACL', 'SETUSER', 'x', 'on', '>y', '+ping'], ['AUTH', 'x', 'y'], ['PING']]),
    ['OK', 'OK', 'PONG'],
  );
  t.end();
});

t.test('a leader refuses what a gateway would send that has been taken over', (t) => {
  const { start, logIn, boss } = secured(4);
  const gateway = start(LOGIN);
  const client = logIn(gateway, 'boss');
  const { proxy } = gateway.server;
  const forward = proxy.forward.bind(proxy);
  const forge = (words) => {
    proxy.forward = (pending) => forward(pending, encodeCommand(words));
    return client.call('SET', 'k', 'v');
  };
  const setUser = ['raft.user-set', 'intruder', 'on', 'nopass', '+@all'];
  const part = ['raft.part', JSON.stringify([1, 'id', 0, [], {}]), '', '0', '0'];
  for (const words of [
    setUser,
    ['raft.as', 'boss', ...setUser],
    ['RAFT.AS', 'boss', ...setUser],
    [...part, `${setUser.length}`, ...setUser],
    ['raft.settings', 'maxmemory', '1'],
    ['ACL', 'SETUSER', 'intruder'],
    ['RAFT.NODE', 'REMOVE', '1'],
    ['RAFT', 'ACL', 'SETUSER', 'intruder'],
    ['REPLICAOF', 'NO', 'ONE'],
    ['SHUTDOWN'],
  ])
    t.match(`${forge(words)}`, /NOPERM .*gateway/, words.join(' '));
  t.match(forge(['raft.exec', '0', '0', `${setUser.length}`, ...setUser]), /unknown command/);
  t.notMatch(boss.call('ACL', 'USERS').join(), 'intruder');
  t.end();
});

t.test(
  "the gateway's login can do nothing on a node, and its links end when it loses the permission",
  (t) => {
    const { start, atLeader, setUser, pass } = secured(5);
    const gateway = start(LOGIN);
    const direct = atLeader();
    direct.call('AUTH', 'gateway', 'of-gateways');
    for (const command of [
      'RAFT.NODE REMOVE 1',
      'RAFT.SLOTS STATE',
      'RAFT.TRANSFER_LEADER',
      'GET k',
      'RAFT.BACKUP',
    ])
      t.match(direct.call(...command.split(' ')), /^-NOPERM/);
    setUser('gateway -raft.gateway');
    pass(8000);
    t.match(logOf(gateway), /Commands wait: .*Give that user ~\* &\* \+raft\.gateway/);
    setUser('gateway +raft.gateway');
    pass(3000);
    t.match(logOf(gateway), /can be reached again/);
    t.end();
  },
);

for (const [what, options, message, rules] of [
  [
    'a wrong password',
    ['--masteruser', 'gateway', '--masterauth', 'x'],
    /WRONGPASS.*Set masteruser and masterauth/,
  ],
  ['no password', [], /NOAUTH.*Set masteruser and masterauth/],
  ["the nodes' password", ['--masterauth', 'of-nodes'], /would let a gateway act as a node/],
  ['a user without the command', LOGIN, /Give that user ~\* &\* \+raft\.gateway/, '~* &* +get'],
  [
    'a user with only some keys',
    LOGIN,
    /may not use all keys and channels/,
    '~a* &* +raft.gateway',
  ],
])
  t.test(`a gateway with ${what} does not start, and names the remedy`, (t) => {
    const scene = secured(6, rules);
    t.match(failedStart(scene, scene.cluster.nodes, options), message);
    t.end();
  });

t.test('a gateway does not start before a cluster below feature level 5', (t) => {
  const scene = oneGroup(7, ['--raft.max-feature-level', '4']);
  t.match(failedStart(scene, scene.cluster.nodes, []), /needs feature level 5.*Upgrade all nodes/);
  t.end();
});

t.test('without a password a gateway listens only on loopback', (t) => {
  const scene = oneGroup(8);
  t.match(
    failedStart(scene, scene.cluster.nodes, ['--bind', '0.0.0.0']),
    /Use bind 127\.0\.0\.1, or set a password/,
  );
  t.end();
});

t.test(
  'a gateway on all addresses turns strangers away once the cluster has lost its password',
  (t) => {
    const { start, through, setUser } = secured(9);
    const gateway = start([...LOGIN, '--bind', '0.0.0.0']);
    t.match(through(gateway).call('GET', 'k'), /^-NOAUTH/);
    setUser('default on');
    t.match(through(gateway).call('GET', 'k'), /^-DENIED/);
    t.end();
  },
);

t.test('requirepass is the login of both the gateway and its clients', (t) => {
  const { start, through, atLeader } = oneGroup(10);
  atLeader().call('ACL', 'SETUSER', 'default', '>secret');
  const client = through(start(['--requirepass', 'secret']));
  t.match(client.call('AUTH', 'wrong'), /^-WRONGPASS/);
  t.same(
    client.pipeline([
      ['AUTH', 'secret'],
      ['SET', 'k', 1],
    ]),
    ['OK', 'OK'],
  );
  t.end();
});

t.test("what the gateway's user may not have run has no effect on the gateway either", (t) => {
  const { start, logIn, simulation } = secured(21);
  const gateway = start(LOGIN);
  const [boss, shop] = [logIn(gateway, 'boss'), logIn(gateway, 'shop')];
  for (const line of ['CLIENT KILL USER shop', 'CLIENT PAUSE 3000 ALL', 'CONFIG RESETSTAT'])
    t.match(boss.call(...line.split(' ')), /^-NOPERM The gateway's user/);
  const before = simulation.now;
  t.equal(shop.call('SET', 'shop:k', 1), 'OK');
  t.ok(simulation.now - before < 1000);
  t.match(boss.call('INFO', 'commandstats'), 'cmdstat_auth:calls=2');
  t.end();
});

t.test('a transaction can log in', (t) => {
  const { start, logIn } = secured(22);
  const client = logIn(start(LOGIN), 'boss');
  client.call('MULTI');
  client.call('AUTH', 'shop', 'wrong');
  client.call('AUTH', 'shop', 'of-shop');
  client.call('ACL', 'WHOAMI');
  t.match(client.call('EXEC'), [/WRONGPASS/, 'OK', 'shop']);
  t.match(client.call('SET', 'k', 1), /^-NOPERM/);
  t.end();
});
