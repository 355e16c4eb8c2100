import { Args } from '../../resp/args.ts';

/** A canonical name and the name that clients use for it; empty if the command is disabled. */
export type Rename = readonly [canonical: string, name: string];

/** The effect of `rename-command`. Names are lower-case byte strings. */
export class Renames {
  readonly #names: Map<string, string> = new Map();
  readonly #canonical: Map<string, string> = new Map();

  constructor(renames: readonly Rename[] = []) {
    for (const [canonical, name] of renames) this.set(canonical, name);
  }

  get isEmpty(): boolean {
    return this.#names.size === 0;
  }

  set(canonical: string, name: string): void {
    this.#canonical.delete(this.#names.get(canonical) ?? '');
    this.#names.set(canonical, name);
    if (name !== '') this.#canonical.set(name, canonical);
  }

  /** In an order that does not depend on that of the directives. */
  list(): Rename[] {
    return [...this.#names].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  /** What a client means by `name`; null if that name was taken away. */
  canonical(name: string): string | null {
    return this.#canonical.get(name) ?? (this.#names.has(name) ? null : name);
  }

  /**
   * A command that a Redis with the same renames has logged or replicated. It uses the new name for what a
   * client has sent, and the canonical one for what it has rewritten.
   */
  fromSource(args: Args): Args {
    return this.isEmpty ? args : (this.translate(args) ?? args);
  }

  /** `args` with the canonical name as argument `at`; null if the name there was taken away. */
  translate(args: Args, at = 0): Args | null {
    const name = args.string(at).toLowerCase();
    const canonical = this.canonical(name);
    if (canonical === null) return null;
    if (canonical === name) return args;
    return Args.of(args.strings().map((word, i) => (i === at ? canonical : word)));
  }
}
