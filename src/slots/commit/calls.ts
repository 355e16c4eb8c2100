import type { Span, Timing } from './time.ts';

/** What a transaction wants of one group. The protocol looks at nothing else in it. */
export interface Part {
  /** It changes nothing there. */
  readonly isShared: boolean;
}

/** A request to a group's leader. It runs at most once, and all but `read` and `verify` become one entry. */
export type Call<P extends Part = never> = { readonly group: string } & (
  | {
      readonly kind: 'prepare';
      readonly id: string;
      readonly home: string;
      readonly part: P;
      /** It queues for locked slots, instead of being answered `busy`. */
      readonly mayWait: boolean;
      /** The transaction writes nothing, so its lock may end by a timeout. */
      readonly isRead?: boolean;
      readonly timing?: Timing | undefined;
    }
  | {
      readonly kind: 'decide';
      readonly id: string;
      readonly since: number;
      readonly writers: readonly string[];
      readonly part: P;
      readonly mayWait: boolean;
      readonly timing?: Timing | undefined;
    }
  /** `changes`: what the home has made of this group's lent keys. */
  | {
      readonly kind: 'commit';
      readonly id: string;
      readonly changes: string;
      readonly time?: number | undefined;
    }
  /** Nobody waits for these two: they are answered `ok` at once, and may be lost. */
  | { readonly kind: 'abort' | 'forget'; readonly id: string }
  | { readonly kind: 'inquire'; readonly id: string }
  /** It is answered `ok` if the transaction still has its lock, and otherwise `fenced`. */
  | { readonly kind: 'verify'; readonly id: string }
  | {
      readonly kind: 'read';
      readonly since: number;
      readonly part: P;
      readonly timing?: Timing | undefined;
    }
);

/**
 * - `busy`: a slot is locked. `moved`: the group does not serve it.
 * - `fenced`: the transaction is aborted. `changed`: a key has changed since the index of a `read`.
 * - `expired`: a key's deadline lies between the times of two parts.
 * - `refused`: any other reason why the call has had no effect.
 * - `unknown`: no answer has come, or only an error, so it may have run.
 */
export type Status =
  | 'ok'
  | 'busy'
  | 'moved'
  | 'fenced'
  | 'changed'
  | 'expired'
  | 'refused'
  | 'unknown';

export interface Answer {
  readonly status: Status;
  /** Of a commit, from its home: the changes for each writer that has any. */
  readonly changes?: ReadonlyMap<string, string>;
  /** Of a commit, from its home: the transaction's time by the clock of each writer. */
  readonly times?: Readonly<Record<string, number>> | undefined;
  /** Of a part that has run, from feature level 4 on. */
  readonly span?: Span | undefined;
}

/** A procedure without I/O. It yields calls that are sent together, and goes on with their answers. */
export type Flow<Result, P extends Part = never, A extends Answer = Answer> = Generator<
  readonly Call<P>[],
  Result,
  readonly A[]
>;
