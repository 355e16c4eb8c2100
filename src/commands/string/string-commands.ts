import type { Command } from '../command.ts';
import { append, setrange } from './append.ts';
import { delex, delifeq, digest } from './delex.ts';
import { get, getrange, mget, strlen, substr } from './get.ts';
import { getdel, getex } from './getex.ts';
import { decr, decrby, incr, incrby } from './incr.ts';
import { incrbyfloat } from './incrbyfloat.ts';
import { increx } from './increx.ts';
import { lcs } from './lcs.ts';
import { mset, msetnx } from './mset.ts';
import { msetex } from './msetex.ts';
import { getset, psetex, set, setex, setnx } from './set.ts';

export const stringCommands: readonly Command[] = [
  append,
  decr,
  decrby,
  delex,
  delifeq,
  increx,
  digest,
  get,
  getdel,
  getex,
  getrange,
  getset,
  incr,
  incrby,
  incrbyfloat,
  lcs,
  mget,
  mset,
  msetex,
  msetnx,
  psetex,
  set,
  setex,
  setnx,
  setrange,
  strlen,
  substr,
];
