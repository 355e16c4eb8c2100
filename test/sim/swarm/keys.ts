import { slotOfKey } from '../../../src/slots/key-slot.ts';

/** The hash tags of all keys. Their slots are 3168, 3300, 7365, 11298 and 15495. */
export const TAGS: readonly string[] = ['f', 'b', 'c', 'd', 'a'];
/** The slots that a shape with a gap leaves without a group. They include that of the first tag. */
export const GAP = { first: 3100, last: 3199 } as const;

export const slotOf = (tag: string): number => slotOfKey(tag);

/** Begins the keys of commands across slots. Placement rules name only these. */
export const spreadPrefix = (tag: string): string => `{${tag}}x:`;

/**
 * Names keys. An import or the loss of a whole group rightly destroys data. That begins a new *era*
 * of the slots concerned, and only of those: their clients go on with new key names, and nothing more
 * is expected of the old ones.
 */
export class Keys {
  readonly #eras: Map<string, number> = new Map();
  /** Counts such events, whatever their slots: a group also holds the decisions for others' keys. */
  losses = 0;

  /** Begins the name of each key with this tag. */
  prefix(tag: string): string {
    return `{${tag}}${this.#eras.get(tag) ?? 0}:`;
  }

  /** Whether a key or prefix is of the present era. */
  isCurrent(key: string): boolean {
    return key.startsWith(this.prefix(key.charAt(1)));
  }

  destroy(isConcerned: (slot: number) => boolean): void {
    this.losses++;
    for (const tag of TAGS) {
      if (isConcerned(slotOf(tag))) this.#eras.set(tag, (this.#eras.get(tag) ?? 0) + 1);
    }
  }
}

/** The one account of the simulated LDAP directory. */
export const DIRECTORY_USER = 'lee';
