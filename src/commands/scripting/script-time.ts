import type { Keyspace } from '../../keyspace/keyspace.ts';
import { textOf } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';
import type { Reply } from '../../resp/reply.ts';
import type { RunContext } from '../command.ts';
import { scopeOf } from '../cross-group/scope.ts';

/** Among the programs: the last time that a script in the log was told, in µs. */
const LAST_TIME = 'script-time';
/** µs between entries: less than a script takes, with room for read-only scripts in between. */
const ENTRY_STEP = 10;
const MICROSECONDS = 1_000_000;

/** The same for the read-only scripts of this node. */
const lastRead: WeakMap<Keyspace, number> = new WeakMap();

/** TIME for one script. The log's clock has whole milliseconds; scripts within one count up. */
export function nextScriptTime({ keyspace, now, scriptNode }: RunContext): Reply {
  const stored = keyspace.programs.peek(LAST_TIME);
  const last = stored !== undefined && isString(stored) ? Number(textOf(stored)) : 0;
  let time = Math.max((scopeOf(keyspace)?.repeatedTime(now) ?? now) * 1000, last);
  if (scriptNode === undefined || scriptNode.mode === 'entry') {
    time += ENTRY_STEP;
    keyspace.programs.set(LAST_TIME, String(time), 0);
  } else {
    time = Math.max(time, lastRead.get(keyspace) ?? 0) + 1;
    lastRead.set(keyspace, time);
  }
  return [String(Math.floor(time / MICROSECONDS)), String(time % MICROSECONDS)];
}
