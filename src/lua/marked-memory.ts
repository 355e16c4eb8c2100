import { BUFFER_METHODS } from '../base/bytes.ts';
import { CARD_BITS, CARD_MARKS, HEAP_END } from './binary/layout.ts';
import type { MeteredLua } from './metered-lua.ts';

const CARD_BYTES: number = 1 << CARD_BITS;
/** A store marks the card of its first byte, so each card is copied with so many bytes of the next. */
const OVERLAP_BYTES = 8;
/** Most scripts change fewer runs of neighbouring cards. */
const MAX_VIEWS = 100;
/** Later calls copy a run whole, however little of it they change. */
const MAX_RUN_CARDS = 8;
const VIEW_BYTES = 120;
/** Together, images of programs take no more than this. */
const MAX_IMAGE_BYTES: number = 32 * 1024 * 1024;

/** Cards `first` to `end` - 1, and their overlap. */
interface Piece {
  readonly first: number;
  readonly end: number;
  readonly bytes: Uint8Array;
}

/** A state of the memory. */
interface State {
  /** What is not as it was before any program. */
  readonly pieces: readonly Piece[];
  /** The first card beyond the heap. */
  readonly end: number;
  /** The runs of cards that have been put back so far, by their first card. */
  readonly runs: Map<number, Piece>;
}

interface Image<Facts> extends State {
  /** What the caller knows about the program. */
  readonly facts: Facts;
  /** What its errors call it, which is compiled in. */
  readonly name: string;
  readonly bytes: number;
}

/**
 * The memory of Lua, and states to go back to: one from before any program, and one for each of the
 * last programs, as it was when that had been compiled. Going back to the same state again copies only
 * the cards that were marked since, so its cost does not grow with the size of a library.
 */
export class MarkedMemory<Facts> {
  readonly #lua: MeteredLua;
  readonly #stackTop: number;
  /** Cards of C's static data, and of its heap. Its stack, between them, means nothing between calls. */
  readonly #low: Piece;
  readonly #high: Piece;
  readonly #first: State;
  /** Cards without a mark are as they are in this state. */
  #current: State;
  /** By source alone: a joined key would be hashed anew for each run, and sources are long. */
  readonly #images: Map<string, Image<Facts>> = new Map();
  #imageBytes = 0;

  /** What is there now is what {@link reset} goes back to. */
  constructor(lua: MeteredLua) {
    const x = lua.exports;
    this.#lua = lua;
    this.#stackTop = x.stackSave();
    this.#low = this.#copy(0, cardsFor(x.emscripten_stack_get_end()));
    this.#high = this.#copy(x.emscripten_stack_get_base() >> CARD_BITS, this.#heapEnd());
    this.#first = { pieces: [], end: this.#high.end, runs: new Map() };
    this.#current = this.#first;
  }

  get imageBytes(): number {
    return this.#imageBytes;
  }

  reset(): void {
    this.#goBack(this.#first);
  }

  /** Goes back to where {@link keep} was called for this program; null if that is not known. */
  restore(source: string, name: string): { readonly facts: Facts } | null {
    const image = this.#images.get(source);
    if (image?.name !== name) return null;
    this.#goBack(image);
    return image;
  }

  keep(source: string, name: string, facts: Facts): void {
    const end = this.#heapEnd();
    const pieces = [...this.#changes(this.#low, this.#low.end), ...this.#changes(this.#high, end)];
    const bytes = pieces.reduce(
      (sum, piece) => sum + piece.bytes.length,
      source.length + MAX_VIEWS * VIEW_BYTES,
    );
    if (this.#imageBytes + bytes > MAX_IMAGE_BYTES) {
      this.#images.clear();
      this.#imageBytes = 0;
    }
    this.#imageBytes += bytes - (this.#images.get(source)?.bytes ?? 0);
    this.#images.set(source, { name, facts, pieces, end, runs: new Map(), bytes });
  }

  #goBack(state: State): void {
    const { memory } = this.#lua;
    if (state !== this.#current) {
      for (const { first, end } of this.#current.pieces) setMarks(memory, 1, first, end);
      for (const { first, end, bytes } of state.pieces) {
        memory.set(bytes, first << CARD_BITS);
        setMarks(memory, 0, first, end);
      }
      this.#current = state;
    }
    // The cells, whose writes are too frequent to mark.
    memory[CARD_MARKS] = 1;
    this.#putBack(state, 0, this.#low.end);
    this.#putBack(state, this.#high.first, state.end);
    this.#lua.exports.stackRestore(this.#stackTop);
  }

  #putBack(state: State, first: number, end: number): void {
    const { memory, words } = this.#lua;
    for (let card = first; card < end; card++) {
      // Four marks at a time.
      if (words[(CARD_MARKS + card) >> 2] === 0) card |= 3;
      else if (memory[CARD_MARKS + card] !== 0) {
        // A known run may include cards without a mark, which the copy leaves as they are.
        const run = state.runs.get(card) ?? this.#markedRun(state, card, end);
        setMarks(memory, 0, card, run.end);
        BUFFER_METHODS.set.call(memory, run.bytes, card << CARD_BITS);
      }
    }
  }

  /** The marked cards from `first` on, as far as one piece has them, as they are in this state. */
  #markedRun(state: State, first: number, limit: number): Piece {
    const { memory } = this.#lua;
    const piece = this.#pieceOf(state, first);
    const most = Math.min(first + MAX_RUN_CARDS, limit);
    let end = first + 1;
    while (end < most && memory[CARD_MARKS + end] !== 0 && this.#pieceOf(state, end) === piece)
      end++;
    const start = (first - piece.first) << CARD_BITS;
    const bytes = piece.bytes.subarray(start, start + ((end - first) << CARD_BITS) + OVERLAP_BYTES);
    const run = { first, end, bytes };
    if (state.runs.size < MAX_VIEWS) state.runs.set(first, run);
    return run;
  }

  #pieceOf({ pieces }: State, card: number): Piece {
    const own = pieces.find(({ first, end }) => first <= card && card < end);
    return own ?? (card < this.#low.end ? this.#low : this.#high);
  }

  #heapEnd(): number {
    return cardsFor(this.#lua.words[HEAP_END >> 2] as number);
  }

  #copy(first: number, end: number): Piece {
    const view = this.#lua.memory.subarray(first << CARD_BITS, (end << CARD_BITS) + OVERLAP_BYTES);
    return { first, end, bytes: new Uint8Array(view) };
  }

  /** Copies of the cards up to `end` that are not as in `old`. Neighbours become one piece. */
  #changes(old: Piece, end: number): Piece[] {
    const now = this.#lua.words.subarray(old.first << (CARD_BITS - 2));
    const before = new Int32Array(old.bytes.buffer);
    const differs = (card: number): boolean =>
      card >= old.end || !isSameCard(now, before, (card - old.first) << (CARD_BITS - 2));
    const pieces: Piece[] = [];
    for (let card = old.first; card < end; card++) {
      const first = card;
      while (card < end && differs(card)) card++;
      if (card > first) pieces.push(this.#copy(first, card));
    }
    return pieces;
  }
}

function cardsFor(bytes: number): number {
  return Math.ceil(bytes / CARD_BYTES);
}

function setMarks(memory: Uint8Array, mark: number, first: number, end: number): void {
  for (let card = first; card < end; card++) memory[CARD_MARKS + card] = mark;
}

function isSameCard(now: Int32Array, before: Int32Array, start: number): boolean {
  const end = start + ((CARD_BYTES + OVERLAP_BYTES) >> 2);
  for (let i = start; i < end; i++) if (now[i] !== before[i]) return false;
  return true;
}
