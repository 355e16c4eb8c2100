import type { Overrides } from './override.ts';

/** Commands on keys and values that differ at level 1. */
export const DATA_OVERRIDES: Overrides = {};
