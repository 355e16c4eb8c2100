/** Planned restarts, as in docs/operating.md. */
import type { Prng } from '../../../../src/base/prng.ts';
import type { Condition } from '../conditions.ts';
import { anyNode, moment } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { anyScale } from '../random.ts';
import type { Run } from '../run.ts';

/** Milliseconds after which a service manager kills the process. `shutdown-timeout` is 10 s. */
const STOP_LIMIT = 15_000;

const FAULTS: readonly Condition[] = [
  ...['outage', 'no-holder', 'lag', 'wrong-rate'],
  ...['slow-disk', 'full-disk', 'full-log', 'shortage'],
];

const newStopping = (): Set<Node> => new Set();

/** Whether nothing has been wrong since `start` that could slow a node or a message down. */
export function isUndisturbed({ conditions }: Run, start: number): boolean {
  return !conditions.held([...FAULTS, 'degraded'], start);
}

/** Sends SIGTERM, and waits for the exit. False: a fault has ended the process first. */
async function stop(run: Run, node: Node): Promise<boolean> {
  const { machine, group, server } = node;
  const [{ lives }, start] = [machine, run.now];
  const hasSuccessor = node.leads && group.nodes.filter(({ isVoter }) => isVoter).length > 1;
  const wasUndisturbed = isUndisturbed(run, start);
  const endOutage = run.conditions.begin('outage');
  const faults = run.conditions.count(FAULTS);
  const isOnlyEvent = (): boolean => wasUndisturbed && run.conditions.count(FAULTS) === faults;
  let hasExited = false;
  node.onExit = () => {
    const status = node.exitCode;
    // Otherwise the observer would take the exit for an accident.
    node.exitCode = null;
    hasExited = true;
    if (status !== 0 && !run.conditions.held(['slow-disk', 'full-disk'], start))
      run.fail('exit', `${node.name} exited with status ${status} after SIGTERM`);
    if (!isOnlyEvent()) return;
    run.count('stops judged');
    if (hasSuccessor && group.leader === undefined)
      run.fail('exit', `${node.name} has stopped without a transfer of its leadership`);
  };
  run.say(`SIGTERM for ${node.name}`);
  machine.call(() => server.shutdown('graceful'));
  const hasEnded = await run.tasks.until(
    () => !machine.running || machine.lives !== lives,
    STOP_LIMIT,
    5,
  );
  node.onExit = () => {};
  endOutage();
  if (hasEnded) return hasExited && machine.lives === lives;
  // A node cancels its shutdown while its memory has the only sound copy.
  if (!server.lifecycle.isStopping && run.harmed.has(node)) return false;
  if (isOnlyEvent()) run.fail('exit', `${node.name} does not stop after SIGTERM`);
  node.crash('kill');
  return true;
}

/** `change` is called while the node is down. Returns whether it has come to that. */
export async function restartGracefully(
  run: Run,
  random: Prng,
  node: Node,
  change: () => void = () => {},
): Promise<boolean> {
  const stopping = run.state(newStopping);
  if (stopping.has(node) || node.isForeign || node.server?.lifecycle.isStopping !== false)
    return false;
  stopping.add(node);
  run.stir();
  const hasStopped = await stop(run, node);
  stopping.delete(node);
  if (!hasStopped) return false;
  run.observer.look();
  change();
  const { lives } = node.machine;
  await run.hold(anyScale(random, 20, 1000));
  if (node.machine.lives === lives && !node.isRetired) node.restart();
  run.conditions.mark('outage');
  return true;
}

export const gracefulRestart: Feature = {
  name: 'graceful-restart',
  chance: 0.35,
  async run(run, random) {
    await moment(run, random);
    const node = anyNode(run, random);
    return node !== undefined && restartGracefully(run, random, node);
  },
};
