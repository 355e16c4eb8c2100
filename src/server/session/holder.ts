import type { Args } from '../../resp/args.ts';

/** The source of a command, where it can wait. */
export interface Holder {
  /** Keeps the command being dispatched, and reads nothing behind it. */
  hold(args: Args): void;
  /** Retries it; reads on if it need not wait any more. */
  release(): void;
}
