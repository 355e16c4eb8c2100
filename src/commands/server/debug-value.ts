import { NO_INDEX, type UnixMs } from '../../base/ids.ts';
import { digest } from '../../keyspace/digest.ts';
import { Keyspace } from '../../keyspace/keyspace.ts';
import { buildValue } from '../../keyspace/rdb/build.ts';
import { dumpLength, dumpValue, hasGoodFooter, readDump } from '../../keyspace/rdb/dump.ts';
import { encodingOf, typeName, type Value } from '../../keyspace/value.ts';

/** Bytes of a payload besides the value: its type, the version, the checksum. */
const PAYLOAD_BYTES = 11;

/** Digests of single values: each is that of a keyspace with only this value, under an empty name. */
export class ValueDigest {
  readonly #keyspace: Keyspace = new Keyspace(1);

  /** `clock`: the logical clock, which decides whether fields have expired. */
  constructor(clock: UnixMs) {
    this.#keyspace.advance(clock, NO_INDEX);
  }

  /** 40 hexadecimal digits. */
  of(value: Value): string {
    const db = this.#keyspace.database(0);
    db.restore([{ key: '', value, deadline: undefined, version: NO_INDEX }]);
    const text = digest(this.#keyspace);
    db.clear();
    return text;
  }
}

/** One line about a key, with the words that Redis's tools look for. Values have no address here. */
export function describe(value: Value, idleSeconds: number): string {
  const length = dumpLength(value) - PAYLOAD_BYTES;
  return (
    `Value at:0x000000000000 refcount:1 encoding:${encodingOf(value)} ` +
    `serializedlength:${length} lru:0 lru_seconds_idle:${idleSeconds}`
  );
}

/** Saves and restores a copy of every value. Returns what is wrong with the first that differs. */
export function checkRoundTrips(keyspace: Keyspace): string | null {
  const digests = new ValueDigest(keyspace.clock);
  let problem: string | null = null;
  for (const db of keyspace.databases()) {
    db.forEach((key, value) => {
      if (problem !== null) return;
      const payload = dumpValue(value, 'newest');
      // Values this large are never dumped, so nothing can go wrong.
      if (payload === undefined) return;
      const read = hasGoodFooter(payload) ? readDump(payload) : undefined;
      const built =
        read && buildValue(read, { hash: db.hash, now: keyspace.clock, level: keyspace.level });
      if (built?.kind === 'value' && digests.of(built.value) === digests.of(value)) return;
      problem = `the ${typeName(value)} at '${key}' in database ${db.index} is not restored as it was`;
    });
  }
  return problem;
}
