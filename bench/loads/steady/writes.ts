import { batchOf, Pipeline } from '../../compare/pipeline.ts';
import { SteadyLoad } from './load.ts';
import { ID, Mix } from './mix.ts';

const BATCH = 1000;

/** SETs of random keys among those of {@link fill}. */
export function steadyWrites(
  port: number,
  load: { perSecond: number; connections: number; keys: number; valueBytes?: number },
): SteadyLoad {
  const words = ['SET', `key:${ID}`, 'w'.repeat(load.valueBytes ?? 64)];
  const mix = new Mix([{ weight: 1, ids: load.keys, words }]);
  return new SteadyLoad({ ...load, mix, port, findLeader: async () => port });
}

export function keyOf(i: number): string {
  return `key:${String(i).padStart(12, '0')}`;
}

/** Writes so many keys of 16 bytes with values of 64. */
export async function fill(port: number, keys: number): Promise<void> {
  const pipeline = new Pipeline(port);
  for (let i = 0; i < keys; i += BATCH) {
    const words = Array.from({ length: Math.min(BATCH, keys - i) }, (_, k) => [
      ...['SET', keyOf(i + k), 'v'.repeat(64)],
    ]);
    await pipeline.run(batchOf(words));
  }
  pipeline.close();
}
