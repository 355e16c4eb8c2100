/** JSON commands, checked against a private dataset. Some documents are saved and moved in pages. */
import { JsonGenerator, KEYS } from '../../../conformance/json/generator.ts';
import type { Feature } from '../feature.ts';
import { pick } from '../random.ts';
import { modelledFamily } from './modelled.ts';

export const DOCUMENTS: readonly Feature[] = modelledFamily('documents', (random) =>
  random.chance(0.003)
    ? ['JSON.SET', pick(random, KEYS), '$.long', `"${'x'.repeat(270_000)}"`]
    : new JsonGenerator(random).command(),
);
