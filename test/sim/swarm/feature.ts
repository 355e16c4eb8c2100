import type { Prng } from '../../../src/base/prng.ts';
import type { SmallLimits } from './limits.ts';
import type { Run } from './run.ts';

export interface Shape {
  /** Data members of each group. */
  readonly groups: readonly number[];
  /** The only group has one more server, with `raft.witness yes`. */
  readonly witness?: true;
  /**
   * The servers form their groups by `raft.peers`. `grown`: the first group is told to take all slots,
   * as one that was sharded later does. `chart`: none takes any, as in the Helm chart.
   */
  readonly peers?: 'grown' | 'chart';
  /** Some slots have no group at first. */
  readonly gap?: true;
}

/** One use of a feature. Its own seed keeps its choices when others are left out. */
export interface Use {
  readonly name: string;
  readonly seed: number;
}

export interface Step extends Use {
  /** Milliseconds after the clients have started. */
  readonly at: number;
  /** It first waits for the cluster to get over the earlier steps, and the later ones move with it. */
  readonly awaitsCalm?: true;
}

/** All that decides a run, as plain data. */
export interface Scenario {
  readonly seed: number;
  readonly shape: Shape;
  /** `groups`: each group's wall clocks are off by one amount. `machines`: each by its own. */
  readonly clocks: 'right' | 'groups' | 'machines';
  /** Clients prefer one node, as behind one address. */
  readonly hasHome: boolean;
  /** Of every server. */
  readonly settings: Readonly<Record<string, string>>;
  readonly limits?: SmallLimits;
  readonly clients: readonly Use[];
  readonly steps: readonly Step[];
}

/** A scenario while it is drawn. `features`: the names of all its clients, actions and faults. */
export interface Draft extends Pick<Scenario, 'shape' | 'settings'> {
  readonly features: readonly string[];
}

export interface Setting {
  /** That a scenario has it. */
  readonly chance: number | ((draft: Draft) => number);
  draw(random: Prng, draft: Draft): Record<string, string>;
}

/** A kind of client, an operator's action or a fault. */
export interface Feature {
  readonly name: string;
  /** That a scenario has it. */
  readonly chance: number;
  /** How often it is used in a scenario that has it, relative to the others. Default: 1. */
  readonly weight?: number;
  /** The most steps of it in one scenario, if further ones would find nothing left to do. */
  readonly maxSteps?: number;
  /** Its steps are left out after a step of one of these, which would mostly have taken their target away. */
  readonly notAfter?: readonly string[];
  /** The cluster works on while it lasts, so a scenario may begin with it, for all steps to meet it. */
  readonly isBackground?: true;
  /** Of a client: the actions and faults that only it gives a target. They come on top of the others. */
  readonly steps?: readonly Feature[];
  /** Default: it fits every scenario. */
  fits?(draft: Pick<Draft, 'shape' | 'settings'>): boolean;
  /** Called once, before any server starts. */
  prepare?(run: Run): unknown;
  /** Of a client: called when the cluster has formed, before any client starts. */
  setUp?(run: Run, random: Prng): unknown;
  /**
   * A client goes on until `run.isEnding`. A fault must be over when this returns. An action or a fault
   * returns false if it had no effect.
   */
  run(run: Run, random: Prng): Promise<unknown>;
  /** After the faults: what the manual tells an operator to do about what this may leave behind. */
  repair?(run: Run): Promise<unknown>;
  /** Judges what its clients have seen, once the cluster has recovered. */
  check?(run: Run): unknown;
}
