/** Where one node runs, and where the others and the clients find it. */
export interface Host {
  /** `n1` … */
  readonly name: string;
  readonly address: string;
  readonly port: number;
  /** Where its node listens. */
  readonly listens: { readonly address: string; readonly port: number };
  /** Only clients use it, so no proxy is in front of it. */
  readonly standalonePort: number;
  /** What a command line begins with, to run there. */
  readonly prefix: readonly string[];
}

/**
 * What is wrong with one direction between two nodes. `cut`: nothing arrives, and nobody is told. `lossy`:
 * that many percent of what is sent must be sent again. `slow`: it arrives later, or little by little.
 */
export type Trouble =
  | { readonly kind: 'cut' }
  | { readonly kind: 'lossy'; readonly percent: number }
  | { readonly kind: 'slow'; readonly milliseconds: number };

/** One direction between two nodes, by name. */
export interface Direction {
  readonly from: string;
  readonly to: string;
  readonly trouble: Trouble;
}

/** Machines, or what stands for them, and the network between them. Clients always reach every node. */
export interface Hosts {
  /** One line: how real it is. */
  readonly about: string;
  readonly hosts: readonly Host[];
  /** Replaces all troubles by these. */
  shape(directions: readonly Direction[]): void;
  /** Ends connections between the two nodes, with a reset. */
  reset(one: string, other: string): void;
  close(): Promise<void> | void;
}
