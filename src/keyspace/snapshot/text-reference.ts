import type { ByteReader } from './byte-reader.ts';

/** In place of a value's tag, from feature level 2 on: a {@link TextReference} follows. On disk forever. */
export const TAG_TEXT_APART = 14;

/** Where a long text is that has a record of its own. That holds the name of its key, then the text. */
export class TextReference {
  /** The same for all texts of a database. */
  readonly id: number;
  readonly part: number;
  readonly length: number;

  private constructor(from: ByteReader) {
    this.id = from.varint();
    this.part = from.varint();
    this.length = from.varint();
  }

  /** Null if the next value is of another kind. */
  static read(from: ByteReader): TextReference | null {
    return from.skip(TAG_TEXT_APART) ? new TextReference(from) : null;
  }
}
