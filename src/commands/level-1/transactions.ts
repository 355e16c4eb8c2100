import type { Overrides } from './override.ts';

/** Transactions and charges that differ at level 1. */
export const TRANSACTION_OVERRIDES: Overrides = {};
