import t from 'tap';
import { advance } from '../swarm/actions/advance-time.ts';
import { Connection } from '../swarm/connection.ts';
import { story } from '../swarm/story.ts';

const HOUR = 3_600_000;
const SETTINGS = { 'enable-advance-time': 'yes', 'raft.standalone-port': '6379' };
const hours = (milliseconds: unknown): number => Math.round(Number(milliseconds) / HOUR);

function client(run, node) {
  const connection = new Connection(run, run.simulation.random, {
    node,
    isStandalone: true,
    client: 'operator',
  });
  return async (line: string) => {
    const { value, error } = await connection.call(...line.split(' '));
    return error || value;
  };
}

/** A successor has the time from a report, which was this long under way. */
async function setClockBack(run, group, lag: number) {
  const delay = (milliseconds: number) => {
    for (const a of group.nodes)
      for (const b of group.nodes.filter((one) => one !== a))
        run.simulation.network.setExtraDelay(a.name, b.name, milliseconds);
  };
  delay(lag);
  await run.sleep(6000);
  await run.ask(group.leader, 'RAFT.TRANSFER_LEADER');
  delay(0);
  await run.sleep(300);
}

t.test('keys, fields, TIME, stream ids and idle times agree after an advance', (t) =>
  story(
    t,
    { groups: [1] },
    async (run, [node]) => {
      const call = client(run, node);
      for (const line of [
        'SET short 1 EX 3600',
        'SET long 1 EX 10800',
        'HSET h f 1 g 2',
        'HEXPIRE h 60 FIELDS 1 f',
        'XGROUP CREATE s g 0 MKSTREAM',
      ])
        await call(line);
      const before = Number.parseInt(await call('XADD s * a 1'), 10);
      await call('XREADGROUP GROUP g c STREAMS s >');
      await advance(run, HOUR);
      t.equal(await call('GET short'), null);
      t.equal(hours(1000 * (await call('OBJECT IDLETIME long'))), 1);
      t.equal(hours(await call('PTTL long')), 2);
      t.same(await call('HKEYS h'), ['g']);
      t.equal(hours((await call('XPENDING s g - + 1'))[0][2]), 1);
      t.equal(hours(Number.parseInt(await call('XADD s * a 2'), 10) - before), 1);
      for (const line of ['TIME', "EVAL return(redis.call('TIME')) 0"])
        t.equal(hours((await call(line))[0] * 1000 - before), 1);
      const left = await call('PTTL long');
      await run.sleep(10_000);
      t.ok(
        Math.abs(left - (await call('PTTL long')) - 10_000) < 20,
        'the time is not steered back',
      );
      t.match(await call('CONFIG SET enable-advance-time no'), /immutable/);
    },
    SETTINGS,
  ),
);

t.test('a wait that is sent again counts each advance once', (t) =>
  story(
    t,
    { groups: [3] },
    async (run, nodes) => {
      const { leader } = nodes[0].group;
      const followers = nodes.filter((node) => node !== leader);
      await advance(run, HOUR);
      const waits = followers.flatMap((node) =>
        ['7200', '9000'].map((seconds) => client(run, node)(`BLPOP q${seconds} ${seconds}`)),
      );
      await run.sleep(100);
      await advance(run, HOUR);
      leader.crash('kill');
      await advance(run, HOUR);
      await run.sleep(500);
      await client(run, followers[0])('RPUSH q9000 x x');
      t.same(await Promise.all(waits), [null, ['q9000', 'x'], null, ['q9000', 'x']]);
    },
    SETTINGS,
  ),
);

t.test('advances outlast a restart from the snapshot and the log, also on a witness', (t) =>
  story(
    t,
    { groups: [2], witness: true },
    async (run, nodes) => {
      await client(run, nodes[0])('SET a 1 EX 18000');
      await advance(run, HOUR);
      for (const node of nodes) if (!node.isWitness) await run.ask(node, 'RAFT.DEBUG', 'COMPACT');
      for (const total of [1, 2]) {
        for (const node of nodes) node.crash('kill');
        for (const node of nodes) node.restart();
        await run.sleep(4000);
        t.equal(hours(await client(run, nodes[0])('PTTL a')), 5 - total);
        for (const { keyspace, clock } of nodes[0].group.members) {
          t.equal(keyspace.timeOffset, total * HOUR);
          t.ok(Math.abs(clock.lead) < 200);
        }
        await advance(run, HOUR);
      }
    },
    SETTINGS,
  ),
);

t.test('commands across groups keep their TTLs and timeouts', (t) =>
  story(
    t,
    { groups: [1, 1] },
    async (run, [node]) => {
      const call = client(run, node);
      const waits = ['{a}q {b}q', '{a}q', '{b}q'].map((keys) =>
        client(run, node)(`BLPOP ${keys} 7200`),
      );
      await call('SET a 1 EX 18000');
      await call('RENAME a b');
      for (const [from, to, left] of [
        ['b', 'a', 4],
        ['a', 'b', 3],
      ]) {
        await advance(run, HOUR);
        t.equal(await call(`RENAME ${from} ${to}`), 'OK');
        t.equal(hours(await call(`PTTL ${to}`)), left);
      }
      t.same(await Promise.all(waits), [null, null, null]);
    },
    SETTINGS,
  ),
);

t.test('a move keeps a TTL when elections have set the clock of its group back', (t) =>
  story(
    t,
    { groups: [3, 1] },
    async (run, nodes) => {
      const [{ group }, other] = [nodes[0], nodes[3]];
      await advance(run, HOUR);
      await setClockBack(run, group, 70);
      const { leader } = group;
      t.ok(other.replica.clock.read() - leader.replica.clock.read() > 50);
      const { start } = await run.ask(leader, 'SET', 'b', '1', 'PX', '1000');
      t.equal((await run.ask(leader, 'RAFT.SLOTS', 'MOVE', other.group.id, '3300')).value, 'OK');
      const { value, end } = await run.ask(other, 'PTTL', 'b');
      t.ok(Math.abs(end - start + value - 1000) < 10, `${value} ms are left after ${end - start}`);
    },
    SETTINGS,
  ),
);

t.test('a rename keeps a TTL when elections have set the clock of its group back', (t) =>
  story(
    t,
    { groups: [3, 1] },
    async (run, nodes) => {
      const call = client(run, nodes[3]);
      await advance(run, HOUR);
      await setClockBack(run, nodes[0].group, 300);
      await call('SET b 1 PX 5000');
      t.equal(await call('RENAME b a'), 'OK');
      const left = await call('PTTL a');
      t.ok(Math.abs(left - 5000) < 50, `${left} ms are left`);
    },
    SETTINGS,
  ),
);
