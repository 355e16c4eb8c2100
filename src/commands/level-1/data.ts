import { rejectsFunctionRestore, rejectsRestore } from './data-restore.ts';
import type { Overrides } from './override.ts';

/** Commands on keys and values that differ at level 1. */
export const DATA_OVERRIDES: Overrides = {
  restore: { rejects: rejectsRestore },
  'restore-asking': { rejects: rejectsRestore },
  'function|restore': { rejects: rejectsFunctionRestore },
};
