/** What a program that has called `start()` tells a node at its launch, besides the parameters. */
export interface Ownership {
  /** The parameters that the caller has given as options, and not in included files. */
  readonly options: readonly string[];
  /** The directory of the whole server. Several nodes have their own below it. */
  readonly dir: string;
  readonly isTemporary: boolean;
  /** No node has any data yet. */
  readonly isNew: boolean;
  /** The main address of each node, by group. */
  readonly groups: readonly (readonly { readonly host: string; readonly port: number }[])[];
  /** The place of this node's group in that list. */
  readonly group: number;
  /** The process is made by `restart()`, and not by `start()`. */
  readonly isRestart: boolean;
  /** The sum of all advances of the time that the program knows of, in milliseconds. */
  readonly timeOffset: number;
}
