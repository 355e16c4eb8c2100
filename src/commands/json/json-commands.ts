import type { Command } from '../command.ts';
import { arrappend, arrindex, arrinsert, arrpop, arrtrim } from './arrays.ts';
import { debug } from './debug.ts';
import { clear, del, forget } from './delete.ts';
import { get, mget } from './get.ts';
import { inspections } from './inspect.ts';
import { merge } from './merge.ts';
import { numincrby, nummultby, numpowby } from './numbers.ts';
import { strappend, toggle } from './scalars.ts';
import { mset, set } from './set.ts';

export const jsonCommands: readonly Command[] = [
  ...[set, mset, merge, get, mget, del, forget, clear],
  ...[arrappend, arrindex, arrinsert, arrpop, arrtrim],
  ...[numincrby, nummultby, numpowby, strappend, toggle],
  ...inspections,
  debug,
];
