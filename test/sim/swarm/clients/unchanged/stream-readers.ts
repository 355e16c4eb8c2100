/** Blocking reads, which wait without an entry. */
import { Connection, type Result } from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import { pick } from '../../random.ts';
import type { Run } from '../../run.ts';
import { keepsLastingKeys } from '../../settings.ts';
import { repeat, someTags } from '../pace.ts';

/** The acknowledged entries of a stream, by the first part of their ids. */
type Added = Map<number, Result>;

const newStreams = (): Map<string, Added> => new Map();

/** Without an id, the read has asked for `$`. Returns the last id that it has got. */
function checkRead(
  run: Run,
  added: Added,
  result: Result,
  timeout: number,
  after?: number,
): number {
  const got = (result.value?.[0][1] ?? []).map(([id]) => Number.parseInt(id, 10));
  const fail = (text: string): void => run.fail('history', `${result.words.join(' ')} ${text}`);
  // The timeout is measured by the log's clock, which may be slow or steered.
  const dueBy = got.length === 0 ? result.start + timeout / 2 : Number.POSITIVE_INFINITY;
  for (const [id, { end }] of added) {
    if (after === undefined && got.includes(id) && end < result.start) fail(`got the old ${id}`);
    const isMissed = id < (got.at(-1) ?? Number.POSITIVE_INFINITY) && !got.includes(id);
    if (id > (after ?? got[0]) && isMissed && end < dueBy) fail(`has missed ${id}`);
  }
  return got.at(-1) ?? after;
}

/** Readers follow a stream with XREAD BLOCK, from its end or from the last id that they have seen. */
export const streamReaders: Feature = {
  name: 'stream-readers',
  chance: 0.25,
  fits: keepsLastingKeys,
  run(run, random) {
    const streams = run.state(newStreams);
    const [tag] = someTags(random);
    const name = `followed${random.uint32()}`;
    const currentKey = (): string => `${run.keys.prefix(tag)}${name}`;
    const producer = new Connection(run, random, { client: 'producer' });
    let last = 0;
    const produce = async (): Promise<void> => {
      const [key, id] = [currentKey(), ++last];
      const result = await producer.call('XADD', key, `${id}-0`, 'f', 'v');
      if (!streams.has(key)) streams.set(key, new Map());
      if (result.kind === 'done' && result.error === '') streams.get(key).set(id, result);
    };
    const follow = (): Promise<void> => {
      const connection = new Connection(run, random, { client: 'worker' });
      const positions = new Map<string, number>();
      return repeat(run, random, 100, async () => {
        const key = currentKey();
        const after = random.chance(0.3) ? undefined : positions.get(key);
        const timeout = pick(random, [50, 200, 2000]);
        const from = after === undefined ? '$' : `${after}-0`;
        const result = await connection.call('XREAD', 'BLOCK', `${timeout}`, 'STREAMS', key, from);
        if (result.error !== '' || !run.keys.isCurrent(key)) return;
        positions.set(key, checkRead(run, streams.get(key) ?? new Map(), result, timeout, after));
        if (result.value !== null) run.count('stream reads served');
      });
    };
    return Promise.all([repeat(run, random, 150, produce), follow(), follow()]);
  },
};
