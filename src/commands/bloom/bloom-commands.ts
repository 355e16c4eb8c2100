import type { Command } from '../command.ts';
import { bfAdd, bfInsert, bfMadd } from './add.ts';
import { bfLoadchunk, bfScandump } from './chunks.ts';
import { bfExists, bfMexists } from './exists.ts';
import { bfCard, bfDebug, bfInfo } from './info.ts';
import { bfReserve } from './reserve.ts';

export const bloomCommands: readonly Command[] = [
  bfReserve,
  bfAdd,
  bfMadd,
  bfInsert,
  bfExists,
  bfMexists,
  bfCard,
  bfInfo,
  bfDebug,
  bfScandump,
  bfLoadchunk,
];
