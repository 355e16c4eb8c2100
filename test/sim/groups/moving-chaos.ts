import { chaos } from '../runs/chaos.ts';
import { CHECKPOINTS } from '../runs/checkpoints.ts';
import { FULL } from '../runs/full-disks.ts';
import { MovingCluster } from './moving-cluster.ts';

/** Those of the workload of `chaos`. */
const KEYS = ['c0', 'c1', 'c2', 'r0', 'r1', 'r2'];

/** Keeps changing other keys in the moving slots: all types, short lives, and sometimes a large list. */
function churn(cluster: MovingCluster, isLarge: boolean): void {
  const { simulation } = cluster;
  const { random } = simulation;
  const client = cluster.client(undefined, 3000);
  if (isLarge)
    cluster.ask(client, [
      'EVAL',
      'for i = 1, 3000 do redis.call("RPUSH", KEYS[1], string.rep(i, 30)) end',
      '1',
      '{c0}l',
    ]);
  const next = () => {
    if (!cluster.isMoving) return;
    const tag = `{${KEYS[random.below(KEYS.length)]}}`;
    const n = String(random.below(8));
    const commands = [
      ['SET', `${tag}t${n}`, n, 'PX', String(20 + random.below(2000))],
      ['PERSIST', `${tag}t${n}`],
      ['DEL', `${tag}t${n}`],
      ['MOVE', `${tag}t${n}`, '1'],
      ['HINCRBY', `${tag}h`, n, '1'],
      ['ZADD', `${tag}z`, String(random.below(99)), n],
      ['SADD', `${tag}s`, n],
      ['SPOP', `${tag}s`],
      ['XADD', `${tag}x`, 'MAXLEN', '5', '*', 'f', n],
      ['LMOVE', '{c0}l', '{c0}l', 'LEFT', 'RIGHT'],
      // It does not declare its key, so only the script's own check keeps it out of a released slot.
      ['EVAL', 'return type(redis.pcall("INCR", ARGV[1]))', '0', `${tag}undeclared`],
    ];
    client.send(commands[random.below(commands.length)], () =>
      simulation.after(random.below(30), next),
    );
  };
  next();
}

/** Kills a leader of the source or the target at the moment of the next release. */
function crashAtRelease(cluster: MovingCluster): void {
  const { simulation, sharded } = cluster;
  const isReleased = (node) => node.leads && (sharded.view(node)?.state.departure ?? null) !== null;
  simulation.run(() => cluster.nodes.some(isReleased), { maxTime: simulation.now + 1000 });
  const source = cluster.nodes.find(isReleased);
  if (source === undefined) return;
  simulation.run(simulation.now + simulation.random.float() * 3);
  const target = sharded.view(source)?.state.departure?.target;
  const other = cluster.nodes.find(
    (node) => node.leads && sharded.view(node)?.state.self === target,
  );
  const victim = simulation.random.chance(0.5) ? source : (other ?? source);
  if (!victim.machine.running) return;
  victim.crash('power');
  simulation.after(
    50 + simulation.random.below(3000),
    () => victim.machine.running || victim.restart(),
  );
}

/** One run of `chaos` on several groups, with moves and witnesses among all other faults. */
export function movingChaos(seed: number, plant = (_cluster) => {}) {
  let cluster: MovingCluster;
  const result = chaos(seed, 10, {
    options: (random) => (random.chance(0.4) ? ['--raft.log-max-file-size', '20000'] : []),
    cluster: (simulation, options) => {
      cluster = new MovingCluster(simulation, options, KEYS);
      return cluster;
    },
    faults: [
      ...CHECKPOINTS.faults,
      ...FULL,
      crashAtRelease,
      crashAtRelease,
      crashAtRelease,
      crashAtRelease,
    ],
    expects: (error) => error.includes('MISCONF '),
    begin: () => {
      plant(cluster);
      churn(cluster, cluster.simulation.random.chance(0.15));
    },
  });
  return {
    ...result,
    problems: [...new Set([...cluster.invariants.problems, ...result.problems])],
    moves: cluster.invariants.moves,
  };
}
