import type { Command } from '../command.ts';
import { xack } from './xack.ts';
import { xadd } from './xadd.ts';
import { xautoclaim } from './xautoclaim.ts';
import { xcfgset } from './xcfgset.ts';
import { xclaim } from './xclaim.ts';
import { xdel } from './xdel.ts';
import { xackdel, xdelex } from './xdelex.ts';
import { xgroup } from './xgroup.ts';
import { xidmprecord } from './xidmprecord.ts';
import { xinfo } from './xinfo.ts';
import { xlen } from './xlen.ts';
import { xnack } from './xnack.ts';
import { xpending } from './xpending.ts';
import { xrange, xrevrange } from './xrange.ts';
import { xread } from './xread.ts';
import { xreadgroup } from './xreadgroup.ts';
import { xsetid } from './xsetid.ts';
import { xtrim } from './xtrim.ts';

export const streamCommands: readonly Command[] = [
  xack,
  xackdel,
  xadd,
  xautoclaim,
  xcfgset,
  xclaim,
  xdel,
  xdelex,
  xgroup,
  xidmprecord,
  xinfo,
  xlen,
  xnack,
  xpending,
  xrange,
  xread,
  xreadgroup,
  xrevrange,
  xsetid,
  xtrim,
];
