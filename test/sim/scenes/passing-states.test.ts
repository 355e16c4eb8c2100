/** Every command that a node answers itself, in every state that a node passes through. */
import t from 'tap';
import { localCommands } from '../../../src/commands/local-commands.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { sharded } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { Pending, pass } from '../scene.ts';
import { SimCluster, type SimNode } from '../sim-cluster.ts';
import { nameOf, said } from '../witness/witness-cluster.ts';

const SENTINEL_PORT = 26379;
const OPTIONS = ['--raft.sentinel-port', `${SENTINEL_PORT}`, '--raft.election-hold', '0'];

/** These end the state, so each gets a cluster of its own. */
const FINAL = [
  'SHUTDOWN',
  'RAFT.NODESHUTDOWN 1',
  'RAFT.CLUSTER INIT',
  'RAFT.CLUSTER JOIN node1:6379',
  'CLUSTER RESET HARD',
  'CLUSTER ADDSLOTS 1',
  'CLUSTER MEET 10.0.0.1 6379',
  'RAFT.TIMEOUT_NOW',
];
const APART =
  /^(shutdown|raft.nodeshutdown|raft.timeout_now|cluster\|(reset|addslots|meet)|client\|pause)/;

/** Arguments that get past the parser, where a row of ones does not. */
const SPELLED = [
  ...['INFO everything', 'HELLO 3', 'CLIENT LIST', 'CONFIG GET *', 'CLIENT TRACKING ON'],
  ...['RAFT.SLOTS STATE', 'RAFT.SLOTS CANCEL', 'RAFT.LOAD STATUS', 'RAFT.SHARDGROUP GET'],
  ...['RAFT.DEBUG DIGEST', 'RAFT.DEBUG COMPACT', 'RAFT.CONFIG GET addr', 'RAFT.NODE REMOVE 1'],
  ...['RAFT.NODE ADD 7 10.0.0.99:6379', 'RAFT.NODE PROBE 7', 'REPLICAOF NO ONE', 'PSYNC ? -1'],
  ...['CLUSTER SETSLOT 1 STABLE', 'FAILOVER ABORT', 'WAITAOF 0 0 1', 'RAFT PING'],
];
const ASKED_OF_SENTINEL = [
  ...['INFO', 'ROLE', 'SENTINEL MASTERS', 'SENTINEL MYID'],
  ...['MASTER', 'REPLICAS', 'SENTINELS', 'GET-MASTER-ADDR-BY-NAME', 'CKQUORUM', 'FAILOVER'].map(
    (name) => `SENTINEL ${name} mymaster`,
  ),
];

function everyCommand(): string[] {
  const all = localCommands.flatMap((one) => (one.kind === 'container' ? one.subcommands : [one]));
  const lines = all
    .filter(({ name }) => !APART.test(name))
    .map(({ name, arity }) => {
      const words = name.split('|');
      return [...words, ...new Array(Math.max(0, Math.abs(arity) - words.length)).fill('1')];
    });
  return [...lines.map((words) => words.join(' ')), ...SPELLED];
}

interface Stage {
  readonly cluster: SimCluster;
  readonly node: SimNode;
}

const memberOf = (node: SimNode) => node.server?.node.member ?? null;

function isolate({ cluster, node }: Stage, from: readonly SimNode[]): Stage {
  for (const { machine } of from) {
    if (machine === node.machine) continue;
    cluster.simulation.network.cut(machine.name, node.machine.name);
    cluster.simulation.network.cut(node.machine.name, machine.name);
  }
  return { cluster, node };
}

function empty(options: readonly string[] = []): Stage {
  const cluster = new SimCluster(new Simulation({ seed: 1 }), 1, [...OPTIONS, ...options]);
  pass(cluster, 100);
  return { cluster, node: cluster.node(0) };
}

/** A group of three, or the first of two groups; `node` is a follower. */
function formed(isSharded: boolean): Stage {
  const cluster = isSharded
    ? sharded(1, [3, 1], OPTIONS).groups[0]
    : new SimCluster(new Simulation({ seed: 1 }), 3, OPTIONS);
  if (!isSharded) cluster.form();
  said(cluster, cluster.node(0), 'SET', 'b', 'v');
  cluster.converge();
  return { cluster, node: cluster.node(1) };
}

/** An empty server beside a cluster. If that is sharded, it has met it. */
function newcomer(isSharded: boolean, options: readonly string[] = []): Stage {
  const { cluster } = formed(isSharded);
  const all = [...OPTIONS, ...options, ...(isSharded ? ['--cluster-enabled', 'yes'] : [])];
  const node = new SimCluster(cluster.simulation, 1, all, 20).node(0);
  pass(cluster, 100);
  if (isSharded) said(cluster, node, 'CLUSTER', 'MEET', cluster.node(0).address.host, '6379');
  pass(cluster, 500);
  return { cluster, node };
}

function joinUntil(stage: Stage, isThere: (node: SimNode) => boolean): Stage {
  const { cluster, node } = stage;
  new Pending(cluster.client([node.address]), 'RAFT.CLUSTER', 'JOIN', nameOf(cluster.node(0)));
  cluster.until('the state is reached', () => isThere(node));
  return isolate(stage, cluster.nodes);
}

const isAsking = (node: SimNode) => node.server.node.state === 'joining';
const isAdmitted = (node: SimNode) => memberOf(node) !== null;
const hasEntries = (node: SimNode) => (memberOf(node)?.raft.last ?? 0) > 0;

function restarted(stage: Stage, options: readonly string[] = []): Stage {
  const { cluster, node } = isolate(stage, stage.cluster.nodes);
  node.crash('kill');
  node.options = [...node.options, ...options];
  node.restart();
  cluster.until('its files are open', () => isAdmitted(node));
  return stage;
}

const STATES: Record<string, (isSharded: boolean) => Stage> = {
  empty: (isSharded) => empty(isSharded ? ['--cluster-enabled', 'yes'] : []),
  'beside a cluster': (isSharded) => newcomer(isSharded),
  'asking to join': (isSharded) => joinUntil(newcomer(isSharded), isAsking),
  'admitted, without entries': (isSharded) => joinUntil(newcomer(isSharded), isAdmitted),
  'with its first entries': (isSharded) => joinUntil(newcomer(isSharded), hasEntries),
  'a witness without entries': (isSharded) =>
    joinUntil(newcomer(isSharded, ['--raft.witness', 'yes']), isAdmitted),
  'opening its files': (isSharded) => {
    const stage = formed(isSharded);
    stage.node.crash('kill');
    const snapshots = { exists: () => true, open: () => {} };
    stage.node.view = (world) => ({ ...world, snapshots });
    stage.node.restart();
    return stage;
  },
  'restarted, with nothing applied': (isSharded) => restarted(formed(isSharded)),
  'loading its snapshot': (isSharded) => {
    const stage = formed(isSharded);
    said(stage.cluster, stage.node, 'RAFT.DEBUG', 'COMPACT');
    return restarted(stage, ['--raft.snapshot-disable-load', 'yes']);
  },
  diverged: (isSharded) => {
    const stage = formed(isSharded);
    isolate(stage, stage.cluster.nodes);
    memberOf(stage.node).snapshots.discardState();
    return stage;
  },
  'leading, with nothing of its term applied': (isSharded) => {
    const { cluster, node } = formed(isSharded);
    new Pending(cluster.client([node.address]), 'RAFT.TIMEOUT_NOW');
    cluster.until('it leads', () => node.leads);
    return isolate({ cluster, node }, cluster.nodes);
  },
  'leading, and removing itself': (isSharded) => {
    const { cluster } = formed(isSharded);
    const node = cluster.node(0);
    const { self, raft } = memberOf(node);
    new Pending(cluster.client([node.address]), 'RAFT.NODE', 'REMOVE', `${self}`, 'FORCE');
    cluster.until('it has appended that', () => raft.configuration.members.length === 2);
    return isolate({ cluster, node }, cluster.nodes);
  },
};

/** Sends each over a connection of its own. A broken invariant throws; other bugs are returned. */
function bugsOf({ cluster, node }: Stage, lines: readonly string[], port = 6379): string[] {
  const { network } = cluster.simulation.machine(`asker:${port}`).world;
  const bugs: string[] = [];
  for (const line of lines) {
    const socket = network.connect(
      { ...node.address, port, tls: false },
      {
        connected: () => socket.write(encodeCommand(line.split(' '))),
        data: (chunk) => chunk.includes('internal error') && bugs.push(line),
        closed: () => {},
      },
    );
  }
  pass(cluster, 100);
  return bugs;
}

for (const [name, reach] of Object.entries(STATES)) {
  t.test(name, async (t) => {
    for (const isSharded of [false, true]) {
      const stage = reach(isSharded);
      t.same(bugsOf(stage, ASKED_OF_SENTINEL, SENTINEL_PORT), []);
      t.same(bugsOf(stage, everyCommand()), []);
      pass(stage.cluster, 3000);
      t.equal(said(stage.cluster, stage.node, 'ECHO', 'alive'), 'alive');
      t.same(
        FINAL.flatMap((line) => bugsOf(reach(isSharded), [line])),
        [],
      );
    }
  });
}

t.test('a node that knows no member yet tells cluster clients that it is loading', async (t) => {
  const { cluster, node } = STATES['admitted, without entries'](false);
  for (const name of ['SLOTS', 'SHARDS', 'NODES'])
    t.match(said(cluster, node, 'CLUSTER', name), /^LOADING /);
});

t.test('a node that has not applied its feature level yet asks for no upgrade', async (t) => {
  const { cluster, node } = restarted(formed(false), ['--raft.sharding', 'yes']);
  for (const line of ['RAFT.SHARDGROUP GET', 'RAFT.LOAD STATUS', 'REPLICAOF 10.0.0.99 6379'])
    t.match(said(cluster, node, ...line.split(' ')), /^LOADING /, line);
});
