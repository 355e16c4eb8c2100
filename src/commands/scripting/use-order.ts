import type { Database } from '../../keyspace/keyspace.ts';
import { textOf } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';

/** What the keys of the list begin with. */
export const USE_ORDER = 'lru:';
/** The link that closes the ring. Its stamp is the latest of all. */
const HEAD = 'head';
const SIZE = `${USE_ORDER}size`;
/**
 * While no script is added, this many of the newest keep their order, so that an application's usual
 * calls write nothing here.
 */
const SLACK = 64;

interface Link {
  readonly stamp: number;
  readonly older: string;
  readonly newer: string;
}

/**
 * The cached scripts by last use: a doubly linked ring whose links are keys among the programs, so
 * that snapshots and rolled-back transactions need to know nothing of it. Only for log entries.
 */
export class UseOrder {
  readonly #programs: Database;

  /** `prefix`: that of cached scripts. Those from level 1 enter the ring by age. */
  constructor(programs: Database, prefix: string) {
    this.#programs = programs;
    if (programs.has(SIZE)) return;
    const names: string[] = [];
    programs.forEachName((name) => {
      if (name.startsWith(prefix)) names.push(name);
    });
    names.sort().sort((a, b) => programs.version(a) - programs.version(b));
    programs.set(SIZE, 0, 0);
    this.#write(HEAD, { stamp: 0, older: HEAD, newer: HEAD });
    for (const name of names) this.add(name.slice(prefix.length));
  }

  get size(): number {
    return Number(this.#text(SIZE));
  }

  get oldest(): string {
    return this.#read(HEAD).newer;
  }

  add(hash: string): void {
    this.#append(hash, SLACK);
    this.#programs.set(SIZE, this.size + 1, 0);
  }

  touch(hash: string): void {
    if (this.#stamp(HEAD) - this.#stamp(hash) < SLACK) return;
    this.#unlink(hash);
    this.#append(hash, 1);
  }

  remove(hash: string): void {
    this.#unlink(hash);
    this.#programs.delete(USE_ORDER + hash, 0);
    this.#programs.set(SIZE, this.size - 1, 0);
  }

  #append(hash: string, advance: number): void {
    const head = this.#read(HEAD);
    const stamp = head.stamp + advance;
    this.#write(hash, { stamp, older: head.older, newer: HEAD });
    this.#write(HEAD, { stamp, older: hash, newer: head.newer });
    this.#write(head.older, { ...this.#read(head.older), newer: hash });
  }

  #unlink(hash: string): void {
    const { older, newer } = this.#read(hash);
    this.#write(older, { ...this.#read(older), newer });
    this.#write(newer, { ...this.#read(newer), older });
  }

  #stamp(hash: string): number {
    return Number.parseInt(this.#text(USE_ORDER + hash), 10);
  }

  #read(hash: string): Link {
    const [stamp, older = HEAD, newer = HEAD] = this.#text(USE_ORDER + hash).split(' ');
    return { stamp: Number(stamp), older, newer };
  }

  #write(hash: string, { stamp, older, newer }: Link): void {
    this.#programs.set(USE_ORDER + hash, `${stamp} ${older} ${newer}`, 0);
  }

  #text(key: string): string {
    const value = this.#programs.peek(key);
    return value !== undefined && isString(value) ? textOf(value) : '';
  }
}
