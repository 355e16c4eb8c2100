import type { SimCluster, SimNode } from './sim-cluster.ts';

/** The clock goes on this many ms before the processes do, as the host sets it. */
const AHEAD = 0.01;

/** A virtual machine stands still, and its monotonic clock with it: it cannot tell for how long. */
export function suspend(
  { simulation }: SimCluster,
  { machine }: SimNode,
  milliseconds: number,
): void {
  if (!machine.running) return;
  machine.pause(milliseconds);
  machine.stopClock();
  simulation.after(milliseconds - AHEAD, () => machine.startClock());
}

/** No other node hears this one, nor the other way round; clients still reach it. */
export function cutOff({ nodes, simulation: { network } }: SimCluster, node: SimNode): void {
  for (const other of nodes) {
    if (other === node) continue;
    network.cut(other.machine.name, node.machine.name);
    network.cut(node.machine.name, other.machine.name);
  }
}
