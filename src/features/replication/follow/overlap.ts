/** The guard for a source that cannot prove its history: a sample of the keys of all groups. */
import { fanOut } from '../../../client/fan-out.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { isError, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import type { ReplicationHost } from '../host.ts';

const MAX_SAMPLES = 1000;

/** Some of a group's keys. */
interface Sample {
  /** All that it has. */
  readonly size: number;
  readonly keys: readonly (readonly [db: number, key: string])[];
}

/**
 * Estimates from samples how many of a dataset's keys a file has too. Counting the file's keys would not
 * do: a source that has lost its data is soon filled with others.
 */
export class Overlap {
  /** The number of keys in the dataset. */
  readonly size: number;
  /** By database: the sampled keys that were not found yet, and how many keys each stands for. */
  readonly #missing: Map<string, number>[] = [];
  readonly #sampled: number;

  constructor(samples: readonly Sample[]) {
    this.size = samples.reduce((sum, { size }) => sum + size, 0);
    for (const { size, keys } of samples) {
      for (const [db, key] of keys)
        this.#missing[db] = (this.#missing[db] ?? new Map<string, number>()).set(
          key,
          strideOf(size),
        );
    }
    this.#sampled = this.#missingCount;
  }

  found(db: number, key: string): void {
    this.#missing[db]?.delete(key);
  }

  get lacksMost(): boolean {
    return 2 * this.#missingCount > this.#sampled;
  }

  get #missingCount(): number {
    return this.#missing
      .flatMap((keys) => [...keys.values()])
      .reduce((sum, count) => sum + count, 0);
  }
}

/** Samples this group and the `others`. Yields until those have answered, and throws if one cannot. */
export function* sampleCopy(
  { groups }: Pick<ReplicationHost, 'groups'>,
  keyspace: Keyspace,
  others: readonly string[],
): Generator<'wait', Overlap> {
  const replies = new Map<string, Reply>();
  fanOut<string, Reply>(
    others,
    (group, answer) => groups.calls.toGroup(group, ['RAFT.SLOTS', 'SAMPLE', group], answer),
    (all) => {
      for (const [group, reply] of all) replies.set(group, reply);
    },
  );
  while (replies.size < others.length) yield 'wait';
  const samples = [...replies].map(([group, reply]) => {
    if (isError(reply))
      throw new Error(
        `group ${group} cannot compare its keys with the source's (${reply.text}). It must be up, and upgraded`,
      );
    return sampleIn(reply);
  });
  return new Overlap([sampleOf(keyspace), ...samples]);
}

/** RAFT.SLOTS SAMPLE, with which the head asks another group. */
export function sampleReply({ node: { replica } }: Pick<ReplicationHost, 'node'>): Reply {
  if (replica?.servesReads !== true) return LEADER_CHANGED;
  const { size, keys } = sampleOf(replica.keyspace);
  return [size, keys.map(([db, key]) => [db, key])];
}

function sampleIn(reply: Reply): Sample {
  const [size, keys] = listIn(reply);
  const pairs = listIn(keys ?? null).map(listIn);
  return { size: Number(size), keys: pairs.map(([db, key]) => [Number(db), textIn(key)]) };
}

/** Keys that have expired are left out, since no source would have them. */
function sampleOf(keyspace: Keyspace): Sample {
  const keys: [number, string][] = [];
  const stride = strideOf(keyspace.size);
  for (const database of keyspace.databases()) {
    const add = (key: string): void => {
      if (!database.isForeign(key)) keys.push([database.index, key]);
    };
    for (let id = 0; id < database.size; id += stride) database.forEach(add, id, id + 1);
  }
  return { size: keyspace.size, keys };
}

function strideOf(size: number): number {
  return Math.ceil(size / MAX_SAMPLES);
}
