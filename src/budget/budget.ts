import { ErrorReply } from '../resp/reply.ts';
import type { IndexUsage } from './index-usage.ts';

/**
 * Maximum work of one log entry: every node must do it without a pause, and again after a restart.
 * A step is about a nanosecond on an ordinary core; unions of large sorted sets take twice as long.
 */
export const MAX_STEPS_PER_ENTRY = 15_000_000_000;
const MAX_LOCAL_STEPS = 1_000_000_000;
/** Memory an entry may use besides its own arguments, unless a leader has set another limit. */
export const DEFAULT_ENTRY_BYTES: number = 1024 ** 3;
export const MIN_ENTRY_BYTES: number = 32 * 1024 ** 2;
/** An entry may use one part in this many of the heap. A read, which ends with its reply, may use more. */
export const HEAP_PART = 16;
const READ_FACTOR = 4;

/** Steps to visit, look up, insert and compare one element, measured with millions of them. */
export const LOOK_STEPS = 50;
export const FIND_STEPS = 400;
export const PUT_STEPS = 700;
const COMPARE_STEPS = 50;
/** Steps per char that is hashed (the slowest), compared or copied. */
const CHAR_STEPS = 3;
/** Bytes per element besides its text: in a reply, and in a new collection. */
const ANSWERED_BYTES = 16;
export const KEPT_BYTES = 80;
/** Large strings count for less: they live outside the heap, and only a full heap ends the process. */
const RAW_PART = 4;

/** At feature level 1, an entry may spend this many additional steps on scans. */
const MAX_STEPS_ASIDE = 5_000_000_000;

/** An entry that spends these steps, or this part of its memory, is logged in case it ends the process. */
const EXPENSIVE_STEPS = 2_000_000_000;
const EXPENSIVE_PART = 4;

/** Thrown when a command needs more than is left, before it changes anything. */
export class Overspent extends Error {
  override readonly name = 'Overspent';
  readonly reply: ErrorReply;
  /** Whether {@link Budget.aside} has thrown it, so that later commands of the same entry still run. */
  readonly isAside: boolean;

  constructor(text: string, isAside = false) {
    super(text);
    this.isAside = isAside;
    this.reply = new ErrorReply(`ERR ${text}`);
  }
}

/** The reply for a caught `error`; anything but an {@link Overspent} is rethrown. */
export function refusalOf(error: unknown): ErrorReply {
  if (error instanceof Overspent) return error.reply;
  throw error;
}

/**
 * What is left of the work and memory that a log entry or a read may cost. Counted only from
 * replicated state and the request, so that it runs out at the same point on every node.
 */
export class Budget {
  /** Whether the budget pays for log entries, which every member runs, rather than for reads. */
  isForEntry = false;
  /** The indexes that the entry has searched. {@link begin} keeps this: some entries call it per step. */
  indexUsage: IndexUsage | null = null;
  #steps = 0;
  #bytes = 0;
  #limit = 0;
  /** The limit for what a script or transaction keeps plus what its current command needs. */
  #totalLimit = 0;
  /** The bytes kept outside the dataset, and the dataset's smallest size, since {@link begin}. */
  #kept = 0;
  #leastHeld: number = Number.POSITIVE_INFINITY;
  /** Bytes that the present command was granted. */
  #granted = 0;
  #isExpensive = false;
  #aside: Budget | undefined = undefined;
  readonly #maxSteps: number;
  readonly #onExpensive: () => void;

  /** `onExpensive` is called when an entry has become expensive, before it continues. */
  constructor(
    bytes: number = DEFAULT_ENTRY_BYTES,
    onExpensive: () => void = nothing,
    maxSteps: number = MAX_STEPS_PER_ENTRY,
  ) {
    this.#onExpensive = onExpensive;
    this.#maxSteps = maxSteps;
    this.begin(bytes);
  }

  /** Starts over for another entry or read: `bytes` for one command, `total` for all. */
  begin(bytes: number, total: number = bytes): void {
    this.#steps = Math.min(EXPENSIVE_STEPS, this.#maxSteps);
    this.#bytes = bytes / EXPENSIVE_PART;
    this.#limit = bytes;
    this.#totalLimit = total;
    this.#kept = 0;
    this.#leastHeld = Number.POSITIVE_INFINITY;
    this.#granted = bytes;
    this.#isExpensive = false;
    this.#aside = undefined;
  }

  /**
   * A separate budget, at feature level 1 only, for costs that may differ between nodes, like those of a scan
   * step, whose boundaries depend on how a table has grown. When it runs out, only the command that needed
   * more is refused. Commands that change anything must not use it.
   */
  get aside(): Budget {
    this.#aside ??= new Budget(this.#limit, this.#onExpensive, MAX_STEPS_ASIDE);
    return this.#aside;
  }

  /** Steps since {@link begin}, including those owed. */
  get spentSteps(): number {
    return (
      (this.#isExpensive ? this.#maxSteps : Math.min(EXPENSIVE_STEPS, this.#maxSteps)) - this.#steps
    );
  }

  /**
   * Begins a command of a script or transaction. The temporary memory of earlier ones is free again;
   * what counts is the growth of `held`, the bytes of the dataset and its journal. Deletions give no
   * credit, because a snapshot may keep deleted values alive.
   */
  beginCommand(held: number): void {
    if (held < this.#leastHeld) this.#leastHeld = held;
    this.#granted = Math.min(this.#limit, this.#totalLimit - this.#kept - (held - this.#leastHeld));
    this.#bytes = this.#granted - this.#withheld();
    if (this.#bytes < 0) this.#overdrawn();
  }

  /** Bytes spent since {@link beginCommand}. */
  get commandBytes(): number {
    return this.#granted - this.#withheld() - this.#bytes;
  }

  /** Charges memory outside the dataset that outlives its command. Later commands have that much less. */
  keep(bytes: number): void {
    this.#kept += bytes;
  }

  /** Returns the bytes that become available only once the entry has been reported as expensive. */
  #withheld(): number {
    return this.#isExpensive ? 0 : this.#limit - this.#limit / EXPENSIVE_PART;
  }

  spendSteps(count: number): void {
    this.#steps -= count;
    if (this.#steps < 0) this.#overdrawn();
  }

  /** Charges memory before it is allocated. */
  spendBytes(count: number): void {
    this.#bytes -= count;
    if (this.#bytes < 0) this.#overdrawn();
  }

  /** Throws at once if the rest of the budget cannot pay for this work. Otherwise it charges nothing. */
  expect(steps: number, bytes = 0): void {
    if (this.spentSteps + steps > this.#maxSteps) this.spendSteps(steps);
    if (bytes > this.#bytes + this.#withheld()) this.spendBytes(bytes);
  }

  /** Charges the memory of a completed change. It never throws: a transaction stops at its next step. */
  owe(bytes: number): void {
    this.#bytes -= bytes;
  }

  /** Charges the work of a completed change, and never throws. */
  oweSteps(count: number): void {
    this.#steps -= count;
  }

  /** Charges for hashing, comparing or copying this many chars. */
  text(chars: number): void {
    this.spendSteps(chars * CHAR_STEPS);
  }

  /** Charges for visiting this many elements. */
  look(count: number): void {
    this.spendSteps(count * LOOK_STEPS);
  }

  /** Charges for looking up this many elements by name; the names have `chars` chars in total. */
  find(count: number, chars = 0): void {
    this.spendSteps(count * FIND_STEPS + chars * CHAR_STEPS);
  }

  sort(count: number): void {
    this.spendSteps(count * COMPARE_STEPS * Math.ceil(Math.log2(count + 1)));
  }

  /** Charges for `count` elements of a reply or an intermediate result, of `each` bytes. */
  answer(count: number, each: number = ANSWERED_BYTES): void {
    this.spendSteps(count * LOOK_STEPS);
    this.spendBytes(count * each);
  }

  /** Charges for the elements of a new collection; their names have `chars` chars in total. */
  put(count: number, each: number = KEPT_BYTES, chars = 0): void {
    this.spendSteps(count * PUT_STEPS + chars * CHAR_STEPS);
    this.spendBytes(count * each);
  }

  /** Charges for a large string that is created, or kept alive by a reply. */
  raw(length: number): void {
    this.spendSteps(length / RAW_PART);
    this.spendBytes(length / RAW_PART);
  }

  #overdrawn(): void {
    if (!this.#isExpensive) {
      this.#isExpensive = true;
      this.#steps += Math.max(0, this.#maxSteps - EXPENSIVE_STEPS);
      this.#bytes += this.#limit - this.#limit / EXPENSIVE_PART;
      this.#onExpensive();
    }
    const isAside = this.#maxSteps === MAX_STEPS_ASIDE;
    if (this.#steps < 0) {
      const most = `more than ${this.#maxSteps} steps of work at once`;
      throw new Overspent(`the command would take too long: ${most}`, isAside);
    }
    if (this.#bytes < 0) {
      const most = `more than ${this.#granted < this.#limit ? this.#totalLimit : this.#limit} bytes`;
      throw new Overspent(`the command would need too much memory: ${most}`, isAside);
    }
  }
}

function nothing(): void {}

export function charsOf(texts: readonly string[]): number {
  let chars = 0;
  for (const text of texts) chars += text.length;
  return chars;
}

/** Returns a budget of about a second, for work that a node does about itself or its connections. */
export function localBudget(): Budget {
  return new Budget(DEFAULT_ENTRY_BYTES, nothing, MAX_LOCAL_STEPS);
}

/** Memory an entry may use under a leader with this heap limit. */
export function entryBytesFor(heapLimit: number): number {
  const part = Math.floor(heapLimit / HEAP_PART);
  return Math.min(Math.max(part, MIN_ENTRY_BYTES), DEFAULT_ENTRY_BYTES);
}

/** Memory a read may use on a node with this heap limit. */
export function readBytesFor(heapLimit: number): number {
  return Math.min(READ_FACTOR * entryBytesFor(heapLimit), DEFAULT_ENTRY_BYTES);
}
