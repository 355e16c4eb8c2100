import type { Prng } from '../../../../src/base/prng.ts';
import type { Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { between, pick } from '../random.ts';
import { modelledFamily } from './modelled.ts';

/** Most filters are small and grow often. A few are large enough to be stored and moved in parts. */
function draw(random: Prng): Words {
  const key = `filter${random.below(4)}`;
  const items = Array.from({ length: between(random, 1, 8) }, () => `${random.below(300)}`);
  const capacity = random.chance(0.05) ? '200000' : pick(random, ['2', '30', '4000']);
  return pick(random, [
    ['BF.RESERVE', key, '0.01', capacity, 'EXPANSION', pick(random, ['0', '1', '4'])],
    ['BF.INSERT', key, 'CAPACITY', capacity, 'ITEMS', ...items],
    ['BF.ADD', key, items[0]],
    ['BF.MADD', key, ...items],
    ['BF.MEXISTS', key, ...items],
    ['BF.LOADCHUNK', key, items[0], 'x'],
    [pick(random, ['BF.INFO', 'BF.CARD', 'BF.DEBUG']), key],
  ]);
}

export const BLOOM: readonly Feature[] = modelledFamily('bloom', draw);
