/** What a transaction wants of one group. The protocol looks at nothing else in it. */
export interface Part {
  /** It changes nothing there. */
  readonly isShared: boolean;
}

/** A request to a group's leader. It runs at most once, and all but `read` become one entry. */
export type Call<P extends Part = never> = { readonly group: string } & (
  | {
      readonly kind: 'prepare';
      readonly id: string;
      readonly home: string;
      readonly part: P;
      /** It queues for locked slots, instead of being answered `busy`. */
      readonly mayWait: boolean;
    }
  | {
      readonly kind: 'decide';
      readonly id: string;
      readonly since: number;
      readonly writers: readonly string[];
      readonly part: P;
      readonly mayWait: boolean;
    }
  /** `changes`: what the home has made of this group's lent keys. */
  | { readonly kind: 'commit'; readonly id: string; readonly changes: string }
  /** Nobody waits for these two: they are answered `ok` at once, and may be lost. */
  | { readonly kind: 'abort' | 'forget'; readonly id: string }
  | { readonly kind: 'inquire'; readonly id: string }
  | { readonly kind: 'read'; readonly since: number; readonly part: P }
);

/**
 * - `busy`: a slot is locked. `moved`: the group does not serve it.
 * - `fenced`: the transaction is aborted. `changed`: a key has changed since the index of a `read`.
 * - `refused`: any other reason why the call has had no effect.
 * - `unknown`: no answer has come, so it may have run.
 */
export type Status = 'ok' | 'busy' | 'moved' | 'fenced' | 'changed' | 'refused' | 'unknown';

export interface Answer {
  readonly status: Status;
  /** Of a commit, from its home: the changes for each writer that has any. */
  readonly changes?: ReadonlyMap<string, string>;
}

/** A procedure without I/O. It yields calls that are sent together, and goes on with their answers. */
export type Flow<Result, P extends Part = never, A extends Answer = Answer> = Generator<
  readonly Call<P>[],
  Result,
  readonly A[]
>;
