/** Reads what follows VECTOR in the definition of a field. */

import { type FeatureLevel, FIFTH_LEVEL } from '../base/feature-level.ts';
import { ELEMENT_TYPES, METRICS, type VectorShape } from './vectors.ts';
import { badArguments, Words } from './words.ts';

export const VAMANA = 'SVS-VAMANA';
const MAX_DIMENSIONS = 32_768;
const SHAPE = ['TYPE', 'DIM', 'DISTANCE_METRIC'];
/** They tune an approximate search. An exact one is at least as accurate as any of their values. */
const TUNING = ['INITIAL_CAP', 'BLOCK_SIZE', 'M', 'EF_CONSTRUCTION', 'EF_RUNTIME', 'EPSILON'];
const VAMANA_TUNING = [
  ...['COMPRESSION', 'GRAPH_MAX_DEGREE', 'CONSTRUCTION_WINDOW_SIZE', 'SEARCH_WINDOW_SIZE'],
  ...['EPSILON', 'TRAINING_THRESHOLD', 'REDUCE'],
];
const COMPRESSIONS = ['LVQ8', 'LVQ4', 'LVQ4x4', 'LVQ4x8', 'LeanVec4x8', 'LeanVec8x8'];

export interface VectorField extends VectorShape {
  readonly algorithm: string;
  /** The options for an approximate search that the definition has. */
  readonly tuning: ReadonlyMap<string, number>;
  /** The one that the definition names. Vectors are kept whole all the same. */
  readonly compression?: string;
}

export function readVector(outer: Words, level: FeatureLevel): VectorField {
  const algorithm = outer.choice('VECTOR', [
    'FLAT',
    'HNSW',
    ...(level < FIFTH_LEVEL ? [] : [VAMANA]),
  ]);
  const words = new Words(outer.list(algorithm));
  const known = [...SHAPE, ...(algorithm === VAMANA ? VAMANA_TUNING : TUNING)];
  let element: VectorShape['element'] | undefined;
  let metric: VectorShape['metric'] | undefined;
  let dimensions: number | undefined;
  let compression: string | undefined;
  const tuning = new Map<string, number>();
  while (words.left > 0) {
    const option = words.choice(algorithm, known);
    if (option === 'TYPE') element = words.choice(option, ELEMENT_TYPES);
    else if (option === 'DIM') dimensions = words.integer(option, 1, MAX_DIMENSIONS);
    else if (option === 'DISTANCE_METRIC') metric = words.choice(option, METRICS);
    else if (option === 'COMPRESSION') compression = readCompression(words);
    else tuning.set(option, words.number(option));
  }
  if (element === undefined || metric === undefined || dimensions === undefined)
    return badArguments(algorithm, 'TYPE, DIM and DISTANCE_METRIC are required');
  return { algorithm, element, dimensions, metric, tuning, ...(compression && { compression }) };
}

function readCompression(words: Words): string {
  const given = words.next('COMPRESSION').toUpperCase();
  return (
    COMPRESSIONS.find((name) => name.toUpperCase() === given) ??
    badArguments('COMPRESSION', `expected one of ${COMPRESSIONS.join(', ')}`)
  );
}
