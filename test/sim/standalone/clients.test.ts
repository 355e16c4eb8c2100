import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { sharded } from '../groups/sharded-cluster.ts';
import { group, PlainClient, STANDALONE } from './plain-client.ts';

const CHANNEL = '__redis__:invalidate';

/** Two nodes that do not lead, in one group or in two. */
function layouts(seed: number) {
  return {
    'one group': () => {
      const { followers, leader, connect, pass } = group(seed);
      return { here: followers[0], there: followers[1], leader, connect, pass };
    },
    'two groups': () => {
      const s = sharded(seed, [3, 3], STANDALONE);
      const [here, there] = [0, 1].map((i) => s.groups[i].nodes.find((n) => n !== s.leader(i)));
      const connect = (node, port) => new PlainClient(s.simulation, node, port);
      return { here, there, leader: s.leader(1), connect, pass: (ms) => s.pass(ms) };
    },
  };
}

for (const [name, start] of Object.entries(layouts(1))) {
  t.test(`${name}: clients are listed, unblocked, paused and killed at any node`, async (t) => {
    const { here, there, leader, connect, pass } = start();
    const [admin, worker, third] = [connect(here), connect(there), connect(leader)];
    const ids = [admin, worker, third].map((client) => client.call('CLIENT', 'ID'));
    t.equal(new Set(ids).size, 3);
    worker.call('CLIENT', 'SETNAME', 'worker');
    const listed = (text) => [...text.matchAll(/^id=(\d+)/gm)].map(([, id]) => Number(id)).sort();
    t.same(listed(admin.call('CLIENT', 'LIST')), [...ids].sort());
    t.match(admin.call('CLIENT', 'LIST', 'ID', ids[1]), /^id=\d+ .* name=worker .*\n$/);
    t.notMatch(connect(here, 6379).call('CLIENT', 'LIST'), 'worker', 'not on the main port');
    for (const words of [['MULTI'], ['CLIENT', 'LIST'], ['INCR', 'n'], ['CLIENT', 'LIST']])
      admin.call(...words);
    admin.send('EXEC');
    admin.send('ECHO', 'behind');
    t.match(admin.next(), [/name=worker/, 1, /name=worker/]);
    t.equal(admin.next(), 'behind');

    worker.send('BLPOP', 'jobs', 0);
    pass(200);
    t.equal(admin.call('CLIENT', 'UNBLOCK', ids[1], 'ERROR'), 1);
    t.match(worker.next(), /^-UNBLOCKED/);
    t.equal(admin.call('CLIENT', 'UNBLOCK', ids[1]), 0);

    t.equal(admin.call('CLIENT', 'PAUSE', 5000, 'WRITE'), 'OK');
    worker.send('SET', 'a', 1);
    pass(500);
    t.same(worker.heard, []);
    t.equal(connect(there).call('GET', 'a'), null, 'reads go on');
    t.equal(third.call('CLIENT', 'UNPAUSE'), 'OK');
    pass(100);
    t.same(worker.heard.splice(0), ['OK']);

    t.equal(admin.call('CLIENT', 'KILL', '1.2.3.4:5'), '-ERR No such client');
    const [, address] = /addr=(\S+)/.exec(third.call('CLIENT', 'INFO'));
    t.equal(admin.call('CLIENT', 'KILL', address), 'OK');
    t.equal(admin.call('CLIENT', 'KILL', 'ID', ids[1]), 1);
    t.equal(admin.call('CLIENT', 'KILL', 'TYPE', 'normal'), 2);
    pass(100);
    t.same([admin.isClosed, worker.isClosed, third.isClosed], [false, true, true]);

    there.crash('kill');
    t.same(listed(admin.call('CLIENT', 'LIST')), [ids[0]], 'a dead node has no clients');
  });

  t.test(`${name}: a killed client is not served any more`, async (t) => {
    const { here, there, leader, connect, pass } = start();
    for (const [at, from] of [
      [here, here],
      [there, leader],
      [leader, here],
      [leader, leader],
    ]) {
      const [victim, admin] = [connect(at), connect(from)];
      const id = victim.call('CLIENT', 'ID');
      victim.send('BLPOP', 'a', 0);
      pass(200);
      const commands = [
        ['CLIENT', 'KILL', 'ID', id],
        ['RPUSH', 'a', 'x'],
        ['RPUSH', 'a', 'y'],
        ['LPOP', 'a', 2],
      ];
      for (const words of commands) admin.send(...words);
      t.same(
        commands.map(() => admin.next()),
        [1, 1, 2, ['x', 'y']],
      );
    }
  });

  t.test(`${name}: invalidations are redirected to another node`, async (t) => {
    const { here, there, leader, connect, pass } = start();
    const [cache, listener, writer] = [connect(here), connect(there), connect(leader)];
    const id = listener.call('CLIENT', 'ID');
    listener.call('SUBSCRIBE', CHANNEL);
    t.match(cache.call('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id + 1000), /does not exist/);
    t.equal(cache.call('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id), 'OK');
    t.equal(cache.call('CLIENT', 'GETREDIR'), id);
    for (const key of ['a', 'b']) {
      t.equal(cache.call('GET', key), null);
      pass(5000);
      writer.call('SET', key, 1);
      t.same(listener.next(), ['message', CHANNEL, [key]]);
    }
    here.crash('kill');
    t.same(listener.next(), ['message', CHANNEL, null], 'nobody tracks its keys any more');
  });

  t.test(`${name}: a change of leader invalidates redirected keys by name`, async (t) => {
    const { here, there, leader, connect, pass } = start();
    const [cache, listener] = [connect(here), connect(there)];
    cache.call('CLIENT', 'TRACKING', 'ON', 'REDIRECT', listener.call('CLIENT', 'ID'));
    listener.call('SUBSCRIBE', CHANNEL);
    const heard = () => {
      pass(5000);
      return listener.heard.splice(0).map(([, , keys]) => keys);
    };
    cache.call('GET', '{a}flushed');
    cache.call('FLUSHALL');
    t.same(heard().at(-1), null);
    cache.call('MGET', '{a}kept', '{a}changed', '{a}too', '{a}flushed');
    cache.call('MSET', '{a}changed', 1, '{a}flushed', 1);
    t.same(heard(), [['{a}changed'], ['{a}flushed']]);
    leader.crash('kill');
    t.same(heard().slice(0, 3), [['{a}kept'], ['{a}too'], null]);
    // As if the lookup went on, and its result were cached only now.
    cache.call('GET', '{a}too');
    t.same(heard(), [['{a}kept']], 'again, unless the new leader tracks it');
    t.same(heard(), []);
  });

  t.test(`${name}: CONFIG SET holds everywhere, also on a node that returns`, async (t) => {
    const { here, there, leader, connect, pass } = start();
    const admin = connect(here);
    const get = (node, parameter) => connect(node).call('CONFIG', 'GET', parameter)[1];
    t.equal(admin.call('CONFIG', 'SET', 'notify-keyspace-events', 'Ex', 'maxclients', 77), 'OK');
    for (const node of [here, there, leader]) t.equal(get(node, 'maxclients'), '77');
    const subscriber = connect(there);
    subscriber.call('SUBSCRIBE', '__keyevent@0__:expired');
    for (const key of ['a', 'b']) {
      admin.call('SET', key, 1, 'PX', 100);
      t.same(subscriber.next(), ['message', '__keyevent@0__:expired', key]);
    }
    there.crash('kill');
    for (const words of [
      ['MULTI'],
      ['CONFIG', 'SET', 'maxmemory', '1gb'],
      ['CONFIG', 'GET', 'maxmemory'],
    ])
      admin.call(...words);
    t.same(admin.call('EXEC'), ['OK', ['maxmemory', '1073741824']]);
    there.restart();
    pass(2000);
    t.same([get(there, 'maxmemory'), get(there, 'maxclients')], ['1073741824', '77']);
  });
}

t.test(
  'CONFIG SET refuses what it cannot do for all nodes, and then changes nothing',
  async (t) => {
    const { followers, connect } = group(2);
    const admin = connect(followers[0]);
    const set = (...words) => admin.call('CONFIG', 'SET', 'timeout', 9, ...words);
    t.match(set('maxmemory-policy', 'none'), /^-ERR CONFIG SET failed/);
    t.match(set('raft.election-hold', 1), /belongs to one node/);
    t.match(set('requirepass', 'secret'), /ACL SETUSER default/);
    t.match(set('appendonly', 'no'), /is fixed/);
    t.same(admin.call('CONFIG', 'GET', 'timeout'), ['timeout', '0']);
    t.equal(set('appendonly', 'yes', 'requirepass', '', 'port', 6400), 'OK');
    const early = group(2, [...STANDALONE, '--raft.max-feature-level', '2']);
    t.match(early.connect(early.leader).call('CONFIG', 'SET', 'timeout', 9), /feature level 3/);
  },
);

t.test('an edited configuration is newer than an earlier CONFIG SET', async (t) => {
  const { leader, followers, connect, pass } = group(3);
  const [node] = followers;
  const restart = () => {
    pass(1000);
    node.crash('kill');
    node.restart();
    pass(2000);
  };
  const timeoutAt = (at) => connect(at).call('CONFIG', 'GET', 'timeout')[1];
  connect(leader).call('CONFIG', 'SET', 'timeout', 100);
  restart();
  t.equal(timeoutAt(node), '100');
  node.options = [...STANDALONE, '--timeout', '200'];
  restart();
  t.same([timeoutAt(node), timeoutAt(leader)], ['200', '100']);
  connect(leader).call('CONFIG', 'SET', 'timeout', 300);
  restart();
  t.equal(timeoutAt(node), '300');
  node.server.config.rewritten();
  node.options = [...STANDALONE, '--timeout', '300'];
  connect(leader).call('CONFIG', 'SET', 'timeout', 400);
  restart();
  t.equal(timeoutAt(node), '400', 'what CONFIG REWRITE has written is no edit');
});

t.test('a member that has yet to start does not take itself for a lone server', async (t) => {
  const { leader, followers, connect, pass } = group(3);
  const [node] = followers;
  node.crash('kill');
  // At a new address, it waits for some seconds before it uses its files.
  node.machine.moveTo('10.9.0.1');
  node.restart();
  pass(200);
  const [admin, killer, victim] = [connect(node), connect(node), connect(leader)];
  victim.call('PING');
  admin.send('CONFIG', 'SET', 'timeout', 100);
  killer.send('CLIENT', 'KILL', 'LADDR', `${leader.address.host}:6400`);
  pass(10_000);
  const isSet = connect(leader).call('CONFIG', 'GET', 'timeout')[1] === '100';
  t.match(admin.next(), isSet ? /^OK/ : /^-LOADING/);
  t.equal(killer.next(), 1);
  t.ok(victim.isClosed);
});

for (const size of [1, 3]) {
  t.test(`a restarted member of a group of ${size} reaches all nodes or none`, async (t) => {
    const s = sharded(1, [size, 1], STANDALONE);
    const { nodes } = s.groups[0];
    const node = nodes.find((one) => one !== s.leader(0)) ?? nodes[0];
    const connect = (one) => new PlainClient(s.simulation, one);
    const others = [...nodes.filter((one) => one !== node), s.leader(1)];
    const control = connect(s.leader(1));
    control.call('ACL', 'SETUSER', 'u', 'on', '>p', '~*', '+@all');
    connect(node).call('SAVE');
    for (const delay of [1, 3, 10, 100]) {
      const victims = others.map(connect);
      for (const victim of victims) victim.call('AUTH', 'u', 'p');
      node.crash('kill');
      node.restart();
      s.pass(delay);
      const [admin, killer] = [connect(node), connect(node)];
      admin.send('CONFIG', 'SET', 'timeout', 100 + delay);
      killer.send('CLIENT', 'KILL', 'USER', 'u');
      s.pass(5000);
      const isSet = control.call('CONFIG', 'GET', 'timeout')[1] === `${100 + delay}`;
      t.match(admin.next(), isSet ? /^OK/ : /^-LOADING/);
      t.equal(killer.next(), victims.length, `after ${delay} ms`);
    }
  });
}

t.test('an edit counts although its node was stopped right after CONFIG SET', async (t) => {
  for (const role of ['leader', 'follower']) {
    const { leader, followers, connect, pass } = group(3);
    const node = role === 'leader' ? leader : followers[0];
    const client = connect(node);
    client.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
    t.equal(client.call('CONFIG', 'SET', 'timeout', 100, 'maxclients', 100), 'OK');
    node.crash('kill');
    node.options = [...STANDALONE, '--timeout', '200', '--maxclients', '200'];
    node.restart();
    pass(5000);
    const get = (name) => connect(node).call('CONFIG', 'GET', name)[1];
    t.same(['timeout', 'maxclients'].map(get), ['200', '200'], role);
  }
});

t.test('malformed requests for the nodes of a group get an answer, and end no node', async (t) => {
  const s = sharded(4, [2], STANDALONE);
  const [admin, listener] = [0, 1].map(() => new PlainClient(s.simulation, s.leader(0)));
  listener.call('HELLO', 3);
  const id = listener.call('CLIENT', 'ID');
  const random = new Prng(7, 1);
  const pick = (list) => list[random.below(list.length)];
  const atoms = [null, true, id, -1, 0.5, '', '\u20ac', 'CLIENT', 'LIST', 'SHUTDOWN', {}];
  const any = (depth = 3) =>
    depth === 0 || random.chance(0.3)
      ? pick(atoms)
      : Array.from({ length: random.below(3) }, () => any(depth - 1));
  const answers = new Set();
  for (let i = 0; i < 400; i++) {
    const body = { words: any(1), from: 'x', clients: any(1), news: pick([any(), [[id, any(1)]]]) };
    const kind = pick(['command', 'invalidations', 'promote', any()]);
    const text = JSON.stringify({ kind, body: pick([body, body, any()]) });
    const request = random.chance(0.1) ? text.slice(0, random.below(text.length)) : text;
    answers.add(
      admin.call('RAFT.SLOTS', 'NODES', s.id(0), pick([0, 0, 'x', -3]), request).slice(0, 4),
    );
  }
  t.same([...answers].sort(), ['-ERR', '[]', '[{"n']);
  for (const node of s.nodes) t.equal(s.call(node, 'PING'), 'PONG');
});

t.test('at a follower an invalidation precedes the replies that know of the change', async (t) => {
  const { followers, connect } = group(5);
  const [cache, writer] = [connect(followers[0]), connect(followers[0])];
  cache.call('HELLO', 3);
  for (const [options, probe] of [
    [[], ['GET', 'a']],
    [['BCAST'], ['PING']],
  ]) {
    cache.call('CLIENT', 'TRACKING', 'OFF');
    cache.call('CLIENT', 'TRACKING', 'ON', ...options);
    cache.call('GET', 'a');
    t.equal(cache.info('stats').tracking_total_keys, '1');
    writer.call('INCR', 'a');
    cache.call(...probe);
    t.same(cache.pushes.splice(0), [['invalidate', ['a']]]);
  }
});

t.test('a key that was read before a change of leader is still invalidated', async (t) => {
  const { followers, leader, connect, pass } = group(1);
  const caches = followers.map((node) => {
    const [cache, listener] = [connect(node), connect(node)];
    cache.call('CLIENT', 'TRACKING', 'ON', 'REDIRECT', listener.call('CLIENT', 'ID'));
    listener.call('SUBSCRIBE', CHANNEL);
    cache.call('GET', 'metadata');
    return listener;
  });
  leader.crash('kill');
  pass(5000);
  for (const { heard } of caches) heard.length = 0;
  connect(followers[0]).call('SET', 'metadata', 1);
  pass(200);
  for (const { heard } of caches) t.same(heard, [['message', CHANNEL, ['metadata']]]);
});

t.test('a pause of writes lets a read-only script run right after it is loaded', async (t) => {
  const { followers, connect } = group(1);
  for (const client of followers.map((node) => connect(node))) {
    client.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
    for (let i = 0; i < 10; i++) {
      // Too long for the cache of recent scripts, which simulated nodes share.
      const comment = `${client.call('CLIENT', 'ID')}`.padEnd(70_000);
      const source = `#!lua flags=no-writes\nreturn ${i} -- ${comment}`;
      t.equal(client.call('EVALSHA', client.call('SCRIPT', 'LOAD', source), 0), i);
    }
    client.call('CLIENT', 'UNPAUSE');
  }
});

t.test('the entries behind CONFIG SET stay out of the slow log', async (t) => {
  const { followers, connect, pass } = group(1);
  const client = connect(followers[0]);
  client.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
  client.call('CONFIG', 'SET', 'maxmemory', '1gb');
  pass(1000);
  const names = client.call('SLOWLOG', 'GET').map(([, , , [name]]) => name);
  t.same(new Set(names), new Set(['CONFIG']));
});
