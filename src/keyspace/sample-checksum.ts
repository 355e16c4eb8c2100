import { hashOfValue, mix } from './change-checksum.ts';
import { feedValue, Mixer } from './digest.ts';
import type { Database, Keyspace } from './keyspace.ts';
import { keyBytes } from './weight.ts';

/** A prime, so that the rounds begin at every key in turn even if none gets through its keys. */
export const KEYS_PER_ROUND = 1009;
/** Values that no longer fit are represented by their size. Keeps a round near a millisecond. */
const BYTES_PER_ROUND: number = 256 * 1024;

/**
 * A checksum of the dataset at bounded cost: the running checksum of all changes, the size of each
 * database, and the contents of the keys whose turn it is in `round`. Reading contents finds what the
 * running checksum cannot: damaged memory, and differences from before it began.
 */
export function sampleChecksum(keyspace: Keyspace, round: number): number {
  const databases: readonly Database[] = [...keyspace.databases(), keyspace.programs];
  const total = keyspace.size + keyspace.programs.size;
  const mixer = new Mixer();
  mixer.reset();
  for (const { size } of databases) mixer.number(size);
  let bytesLeft = BYTES_PER_ROUND;
  const visit: Parameters<Database['forEach']>[0] = (key, value, deadline) => {
    mixer.number(deadline ?? -1);
    const bytes = keyBytes(key, value);
    if (bytes > bytesLeft) {
      mixer.number(hashOfValue(value));
      return;
    }
    bytesLeft -= bytes;
    mixer.text(key);
    feedValue(mixer, value);
  };
  let from = total === 0 ? 0 : (round * KEYS_PER_ROUND) % total;
  let to = from + Math.min(total, KEYS_PER_ROUND);
  // Twice, because the range wraps around.
  for (const database of [...databases, ...databases]) {
    database.forEach(visit, Math.max(from, 0), Math.min(to, database.size));
    from -= database.size;
    to -= database.size;
  }
  return mix(mixer.lane(0), keyspace.checksum.value) >>> 0;
}
