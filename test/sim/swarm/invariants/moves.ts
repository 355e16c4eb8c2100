/** A target takes slots with exactly the keys that their source has released (src/slots/SPEC.md, H3). */
import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import { textOf } from '../../../../src/keyspace/string/value.ts';
import { isString, typeName, type Value } from '../../../../src/keyspace/value.ts';
import type { Departure } from '../../../../src/slots/state.ts';
import type { Group } from '../fleet.ts';
import type { Run } from '../run.ts';

interface Release {
  readonly departure: Departure;
  readonly keys: ReadonlyMap<string, string>;
}

/** A key or a field with a deadline may expire on its way. */
const MAY_EXPIRE = 'a deadline';

/** Other types may change their encoding, or have times that are shifted to the target's clock. */
function summaryOf(value: Value): string {
  return isString(value) ? JSON.stringify(textOf(value)) : typeName(value);
}

function keysIn(keyspace: Keyspace, { slots }: Departure): Map<string, string> {
  const keys = new Map<string, string>();
  for (const database of keyspace.databases()) {
    database.forEach((key, value) => {
      const slot = database.slotOf(key);
      if (!slots.some(({ first, last }) => first <= slot && slot <= last)) return;
      const mayExpire = Number.isFinite(database.firstDeadlineOf(key));
      keys.set(`${key} in database ${database.index}`, mayExpire ? MAY_EXPIRE : summaryOf(value));
    });
  }
  return keys;
}

export class Moves {
  readonly #run: Run;
  /** By source. Null: its target has taken the slots, and it has yet to hear of that. */
  readonly #releases: Map<Group, Release | null> = new Map();

  constructor(run: Run) {
    this.#run = run;
  }

  /** Called when the first member of the group has applied an entry. */
  applied(group: Group, keyspace: Keyspace): void {
    const departure = keyspace.slots?.state.departure ?? null;
    if (departure === null) this.#releases.delete(group);
    else if (!this.#releases.has(group))
      this.#releases.set(group, { departure, keys: keysIn(keyspace, departure) });
    for (const [source, release] of this.#releases) {
      if (release?.departure.target !== group.id) continue;
      const [{ first, epoch }] = release.departure.slots;
      if (keyspace.slots?.serves(first) !== true) continue;
      this.#releases.set(source, null);
      // An operator who seizes slots raises their epoch by much more, and accepts the loss.
      if (keyspace.slots.epoch(first) <= epoch + 1 && !this.#run.fleet.hasLostData)
        this.#compare(group, release.keys, keysIn(keyspace, release.departure));
    }
  }

  #compare(target: Group, released: Release['keys'], taken: Release['keys']): void {
    for (const name of new Set([...released.keys(), ...taken.keys()])) {
      const [before = 'nothing', after = 'nothing'] = [released.get(name), taken.get(name)];
      if (before === after || before === MAY_EXPIRE) continue;
      const text = `takes ${name} with ${after.slice(-60)}, in place of ${before.slice(-60)}`;
      this.#run.fail('invariant', `group ${target.name} ${text}`);
    }
  }
}
