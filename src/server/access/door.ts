import { readBytes } from '../../world/rewrite-file.ts';
import type { Files } from '../../world/world.ts';

/** In the folder of a node whose clients must log in. */
const CLOSED = 'users-must-log-in';

/**
 * Whether clients get in without a password, as this node knew it last. The users themselves are in the log,
 * and a node that starts has not applied it yet when the first client comes.
 */
export class Door {
  readonly #files: Files;
  readonly #folder: () => string;
  #isOpen: boolean | null = null;
  #closedUntil: number | null = null;

  constructor(files: Files, folder: () => string) {
    this.#files = files;
    this.#folder = folder;
  }

  get #path(): string {
    return `${this.#folder()}/${CLOSED}`;
  }

  get isOpen(): boolean {
    this.#isOpen ??= !this.#files.exists(this.#path);
    return this.#isOpen;
  }

  /** The entry that a late founding member must reach before its log tells who the users are; or 0. */
  get closedUntil(): number {
    this.#closedUntil ??= this.isOpen ? 0 : Number(readBytes(this.#files, this.#path)) || 0;
    return this.#closedUntil;
  }

  keepClosedUntil(index: number): void {
    if (this.isOpen || index === this.closedUntil) return;
    const file = this.#files.open(this.#path, { create: true });
    try {
      if (index === 0) file.truncate(0);
      else file.write([Buffer.from(String(index))], 0);
      file.sync();
    } finally {
      file.close();
    }
    this.#closedUntil = index;
  }

  set(isOpen: boolean): void {
    this.keepClosedUntil(0);
    if (isOpen === this.isOpen) return;
    this.#isOpen = isOpen;
    if (isOpen) this.#files.remove(this.#path);
    else this.#files.open(this.#path, { create: true }).close();
    this.#files.syncDirectory(this.#folder());
  }
}
