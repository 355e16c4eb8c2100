import { MAX_DRIFT } from '../checks/lifetimes.ts';
import type { Feature } from '../feature.ts';
import { pick } from '../random.ts';
import { separate } from './network.ts';
import { anyGroup, anyNode, awaitTarget } from './targets.ts';

/** Errors of a wall clock in milliseconds: seconds, hours, days. */
const STEPS: readonly number[] = [3000, 60_000, 7_200_000, 260_000_000];
/** What leases allow for. */
const LEASE_DRIFT = 0.04;
/** A clock goes on this many ms before the processes do, as the host sets it. */
const AHEAD = 0.01;

export const clockStep: Feature = {
  name: 'clock-step',
  chance: 0.3,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    const step = Math.round((random.float() * 2 - 1) * pick(random, STEPS));
    run.say(`the clock of ${node.name} steps by ${step}`);
    run.conditions.begin('wrong-clock');
    node.machine.stepWallClock(step);
    await run.hold(random.chance(0.5) ? random.below(3000) : 60_000);
    node.machine.stepWallClock(-step);
  },
};

export const clockDrift: Feature = {
  name: 'clock-drift',
  chance: 0.2,
  async run(run, random) {
    const isLarge = run.scenario.settings['raft.quorum-reads'] === 'lease';
    const drift = (random.float() * 2 - 1) * (isLarge ? LEASE_DRIFT : MAX_DRIFT);
    if (isLarge) run.conditions.begin('wrong-rate');
    if (isLarge) run.conditions.begin('wrong-clock');
    const node = anyNode(run, random);
    node?.machine.setClockDrift(drift);
    return node !== undefined;
  },
};

/** A leader's virtual machine stands still with its monotonic clock, and then cannot hear who leads. */
export const suspend: Feature = {
  name: 'suspend',
  chance: 0.7,
  weight: 2,
  maxSteps: 4,
  fits: ({ settings }) => settings['raft.quorum-reads'] === 'lease',
  async run(run, random) {
    const leader = await awaitTarget(run, () => {
      const node = anyGroup(run, random)?.leader;
      return node?.machine.isPaused ? undefined : node;
    });
    if (leader === undefined) return false;
    const milliseconds = 500 + random.below(4000);
    run.say(`suspend ${leader.name} for ${milliseconds}`);
    run.conditions.begin('wrong-clock');
    leader.machine.pause(milliseconds);
    leader.machine.stopClock();
    run.simulation.after(milliseconds - AHEAD, () => leader.machine.startClock());
    const apart = separate(run, [leader], milliseconds + random.below(1000));
    await run.conditions.during('outage', () => Promise.all([apart, run.sleep(milliseconds)]));
  },
};
