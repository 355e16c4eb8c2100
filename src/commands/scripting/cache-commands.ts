import { isError, OK, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { hashOf, hasScript, keepScript, noteUse } from './programs.ts';
import type { ScriptEngine } from './script-run.ts';
import { readShebang } from './shebang.ts';

export const KEEP_SCRIPT = 'raft.script-keep';
export const SCRIPTS_USED = 'raft.scripts-used';

const COMMON = { kind: 'write', flags: ['write'], group: 'scripting', since: '0.2.0' } as const;

/** EVAL_RO and EVALSHA_RO are no entries, so the leader appends what they do to the script cache. */
export function cacheCommands(engine: ScriptEngine): readonly DataCommand[] {
  return [
    dataCommand<string>({
      ...COMMON,
      name: KEEP_SCRIPT,
      arity: 2,
      summary: 'Caches a script, if it compiles.',
      complexity: 'O(N) with N bytes of the script',
      syntax: 'script',
      effect: null,
      parse: (args) => args.string(1),
      run(context, source): Reply {
        const hash = hashOf(source);
        if (hasScript(context.keyspace, hash)) return OK;
        const shebang = readShebang(source);
        const problem = isError(shebang) ? shebang : engine.check(context, shebang.body);
        if (problem === null) keepScript(context.keyspace, hash, source);
        return problem ?? OK;
      },
    }),
    dataCommand<readonly string[]>({
      ...COMMON,
      name: SCRIPTS_USED,
      arity: -2,
      summary: 'Marks cached scripts as recently used.',
      complexity: 'O(N) for N scripts',
      syntax: 'sha1 [sha1 ...]',
      effect: null,
      parse: (args) => readStrings(args, 1),
      run({ keyspace }, hashes): Reply {
        for (const hash of hashes) noteUse(keyspace, hash);
        return OK;
      },
    }),
  ];
}
