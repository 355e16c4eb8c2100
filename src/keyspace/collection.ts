import type { Undoable } from './undo/undoable.ts';

export type TypeName =
  | 'string'
  | 'hash'
  | 'list'
  | 'set'
  | 'zset'
  | 'stream'
  | 'ReJSON-RL'
  | 'MBbloom--';

/** What all types with elements have in common. Each is a class in its own file. */
export interface Collection extends Undoable<Collection> {
  readonly type: Exclude<TypeName, 'string'>;
  /** Number of elements. A collection that loses its last one is deleted, except for a stream. */
  readonly size: number;
  /** Redis's name for the encoding, as OBJECT ENCODING shows it. */
  encoding(): string;
  /**
   * Approximate size in bytes, in constant time. Scripts and budgets see it, so it depends only on
   * what a snapshot holds, and its formula belongs to the feature level.
   */
  memory(): number;
  /** An independent copy that iterates in the same order. */
  copy(): Collection;
  /** Feeds the whole content to `sink`, in an order that depends on nothing but the content. */
  feed(sink: DigestSink): void;
}

export interface DigestSink {
  text(text: string): void;
  bytes(bytes: Uint8Array): void;
  number(value: number): void;
}
