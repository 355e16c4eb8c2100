/** `balsa-admin cluster repair`, in the simulator. */
import t from 'tap';
import { runAdmin } from '../../../src/admin/cli.ts';
import { loseVolume } from '../bootstrap/peers-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import type { SimNode } from '../sim-cluster.ts';
import { toolsOn } from '../swarm/admin.ts';
import { addressOf, ShardedCluster, sharded } from './sharded-cluster.ts';

let runs = 0;

async function repair(
  s: ShardedCluster,
  nodes: readonly SimNode[],
  ...flags: string[]
): Promise<string> {
  const lines: string[] = [];
  const tools = toolsOn(s.simulation.machine(`admin${runs++}`), lines);
  let status: number | undefined;
  runAdmin(['cluster', 'repair', ...nodes.map(addressOf), ...flags], tools).then(
    (code) => (status = code),
  );
  while (status === undefined) {
    s.pass(5);
    await new Promise(setImmediate);
  }
  return `${lines.join('\n')}\nexit ${status}`;
}

t.test('it finds moved members and replaces a wiped one, without sharding', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 1 }));
  s.start(3).form();
  s.must(s.nodes[0], 'SET', 'b', 1);
  loseVolume(s.nodes[0]);
  for (const node of s.nodes.slice(1)) node.crash('kill');
  for (const [i, node] of s.nodes.entries()) node.machine.moveTo(`10.1.0.${i}`);
  for (const node of s.nodes) node.restart();
  t.match(await repair(s, s.nodes, '--dry-run'), /has moved from 10.0.0.\d:6379 to 10.1.0.1:6379/);
  s.pass(3000);
  t.notOk(s.nodes.some(({ leads }) => leads));
  t.match(
    await repair(s, s.nodes),
    /gets 10.1.0.0:6379 in place of .*\(not sharded\), 1 key, no problems\nexit 0/s,
  );
});

t.test('it gives a wiped server data only if that is named', async (t) => {
  const s = sharded(2, [2, 2]);
  s.pass(2000);
  const [wiped, live] = s.nodes;
  loseVolume(wiped);
  wiped.restart();
  t.match(await repair(s, [live]), /is empty.*exit 1/s);
  t.match(await repair(s, [live, wiped]), /no problems\nexit 0/);
});

t.test(
  'it waits for a replacement that loads long, but not for one that is empty again',
  async (t) => {
    for (const [state, outcome] of [
      ['loading', /no problems\nexit 0/],
      ['uninitialized', /is empty again.*exit 1/s],
    ]) {
      const s = new ShardedCluster(new Simulation({ seed: 6 }));
      s.start(3).form();
      const wiped = s.nodes[2];
      loseVolume(wiped);
      wiped.restart();
      s.pass(2000);
      const { status, node } = wiped.server;
      const [read, end] = [status.read.bind(status), s.simulation.now + 70_000];
      status.read = () => {
        const report = read();
        const pretends = node.member !== null && s.simulation.now < end;
        return pretends ? { ...report, raft: { ...report.raft, state } } : report;
      };
      t.match(await repair(s, s.nodes), outcome);
    }
  },
);

t.test('it waits for a member that checks no login while it loads', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 7 }));
  s.start(3).form();
  s.must(s.nodes[0], 'ACL', 'SETUSER', 'boss', 'on', '>secret', '+@all');
  s.pass(1000);
  const { access } = s.nodes[2].server;
  const [accepts, end] = [access.accepts.bind(access), s.simulation.now + 70_000];
  Object.defineProperty(access, 'knowsUsers', { get: () => s.simulation.now >= end });
  access.accepts = (name, password) => access.knowsUsers && accepts(name, password);
  const login = ['--user', 'boss', '--password', 'secret'];
  t.match(await repair(s, s.nodes, ...login), /checks no login.*no problems\nexit 0/s);
});

t.test('it says why a server cannot join', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 8 }));
  s.start(3).form();
  for (const node of s.nodes) s.must(node, 'CONFIG', 'SET', 'raft.cluster-password', 'secret');
  loseVolume(s.nodes[2]);
  s.nodes[2].restart();
  s.pass(2000);
  t.match(await repair(s, s.nodes), /check log \(.*password.*\)\nexit 1/);
});

t.test('a member that rejects the login does not hide the others', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 9 }));
  s.start(3).form();
  s.must(s.nodes[0], 'ACL', 'SETUSER', 'boss', 'on', '>secret', '+@all');
  loseVolume(s.nodes[2]);
  s.nodes[2].restart();
  s.pass(2000);
  t.match(
    await repair(s, [s.nodes[0]], '--user', 'boss', '--password', 'secret'),
    /leader .*PROBLEM: .*rejected the login.*exit 1/s,
  );
});

t.test('it says how to finish a replacement that was interrupted', async (t) => {
  const s = sharded(5, [3, 2]);
  const [live, , dead] = s.nodes;
  dead.crash('kill');
  s.pass(2000);
  t.match(await repair(s, [live]), `cluster leave ${addressOf(live)} ${addressOf(dead)}`);
});

t.test('afterwards pairs that were in one zone each survive the loss of any zone', async (t) => {
  const s = sharded(3, [2, 2, 2]);
  for (const [i, { nodes }] of s.groups.entries()) {
    s.must(s.leader(i), 'SET', ['b', 'c', 'foo'][i], 1);
    for (const node of nodes) {
      node.options = [...node.options, '--availability-zone', `z${i}`];
      s.must(node, 'CONFIG', 'SET', 'availability-zone', `z${i}`);
    }
  }
  // A simulated server exits where a real one restarts empty.
  const supervise = (): void => {
    for (const node of s.nodes) if (node.exitCode === 0) node.restart();
    s.simulation.after(100, supervise);
  };
  supervise();
  t.match(await repair(s, [s.nodes[0]]), /to spread the votes.*3 keys, no problems\nexit 0/s);
  for (const { nodes } of s.groups) {
    for (const node of nodes) node.crash('kill');
    s.pass(4000);
    t.equal(s.nodes.filter(({ leads }) => leads).length, 3);
    for (const node of nodes) node.restart();
    s.pass(1000);
  }
});

t.test('it replaces a wiped witness that runs alone', async (t) => {
  const s = new ShardedCluster(new Simulation({ seed: 4 }));
  s.start(2).form();
  const witness = s.start(1, ['--raft.witness', 'yes']).node(0);
  for (const host of ['10.1.0.1', '10.1.0.1', '10.1.0.2']) {
    loseVolume(witness);
    witness.machine.moveTo(host);
    witness.restart();
    s.pass(3000);
    t.match(await repair(s, s.nodes), /gets the witness.*no problems\nexit 0/s);
  }
});
