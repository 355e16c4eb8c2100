import type { Keyspace } from '../../keyspace/keyspace.ts';
import { lengthOf } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';
import { ProgramMemo } from '../program-memo.ts';
import { FUNCTION, LIBRARY } from './libraries.ts';
import { isScriptKey } from './programs.ts';

interface ProgramStats {
  scripts: number;
  scriptBytes: number;
  libraries: number;
  functions: number;
  libraryBytes: number;
}

const memo: ProgramMemo<ProgramStats, 'all'> = new ProgramMemo(count);

/** How many scripts and functions the cluster has, and the sizes of their sources. */
export function programStats(keyspace: Keyspace): Readonly<ProgramStats> {
  return memo.get(keyspace, 'all');
}

function count({ programs }: Keyspace): ProgramStats {
  const stats = { scripts: 0, scriptBytes: 0, libraries: 0, functions: 0, libraryBytes: 0 };
  programs.forEach((name, value) => {
    if (!isString(value)) return;
    if (isScriptKey(name)) {
      stats.scripts++;
      stats.scriptBytes += lengthOf(value);
    } else if (name.startsWith(LIBRARY)) {
      stats.libraries++;
      stats.libraryBytes += lengthOf(value);
    } else if (name.startsWith(FUNCTION)) stats.functions++;
  });
  return stats;
}
