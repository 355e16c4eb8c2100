import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import type { ElementScan } from '../scan-options.ts';
import { type EvalRequest, NO_SCRIPT } from '../scripting/eval.ts';
import { type FunctionCall, NOT_FOUND } from '../scripting/fcall.ts';
import { findBody, findFunction } from '../scripting/libraries.ts';
import {
  findScript,
  hashOf,
  hasScript,
  kept,
  loadScript,
  MAX_RUN_SCRIPTS,
  RUN,
} from '../scripting/programs.ts';
import { MAY_WRITE, type ScriptEngine } from '../scripting/script-run.ts';
import { readShebang } from '../scripting/shebang.ts';
import type { Override, Overrides } from './override.ts';
import { Level1ScriptHost } from './script-host.ts';
import { withoutNoScores } from './script-scan.ts';

/** Level 1 caches a script even if it does not compile, and evicts by age. */
function keepByAge(keyspace: Keyspace, hash: string, source: string): void {
  if (hasScript(keyspace, hash)) return;
  const { programs } = keyspace;
  let count = 0;
  let oldest = '';
  let version = Number.POSITIVE_INFINITY;
  programs.forEachName((name) => {
    if (!name.startsWith(RUN)) return;
    count++;
    const since = programs.version(name);
    if (since >= version) return;
    oldest = name;
    version = since;
  });
  if (count >= MAX_RUN_SCRIPTS) programs.delete(oldest, 0);
  programs.set(RUN + hash, kept(source), 0);
}

function evalOverride(engine: ScriptEngine, isHash: boolean): Override {
  return {
    run(context, { script, keys, args }: EvalRequest, { kind }): Reply {
      const { keyspace } = context;
      const name = isHash ? script.toLowerCase() : hashOf(script);
      const source = isHash ? findScript(keyspace, name) : script;
      if (source === undefined) return NO_SCRIPT;
      const shebang = readShebang(source);
      if (isError(shebang)) return shebang;
      if (!isHash && kind === 'write') keepByAge(keyspace, name, source);
      const host = new Level1ScriptHost(
        engine.table,
        context,
        kind === 'read' || shebang.isReadOnly,
      );
      return engine.scripts(FIRST_LEVEL).run({ source: shebang.body, name, keys, args }, host);
    },
  };
}

function fcallOverride(engine: ScriptEngine): Override {
  return {
    run(context, { name, call }: FunctionCall, { kind }): Reply {
      const found = findFunction(context.keyspace, name);
      if (found === undefined) return NOT_FOUND;
      if (isError(call)) return call;
      const isReadOnly = found.flags.includes('no-writes');
      if (kind === 'read' && !isReadOnly) return MAY_WRITE;
      const source = findBody(context.keyspace, found.library);
      const script = { ...call, source, name: found.name, isFunction: true };
      const host = new Level1ScriptHost(engine.table, context, isReadOnly);
      return engine.scripts(FIRST_LEVEL).run(script, host);
    },
  };
}

/** Compiling is not charged. */
function loadOverride(engine: ScriptEngine): Override {
  return {
    run({ keyspace }, source: string): Reply {
      const shebang = readShebang(source);
      const problem = isError(shebang) ? shebang : engine.scripts(FIRST_LEVEL).check(shebang.body);
      if (problem === null) loadScript(keyspace, hashOf(source), source);
      return problem ?? hashOf(source);
    },
  };
}

const zscan: Override = {
  run: (context, request: ElementScan, current) => current.run(context, withoutNoScores(request)),
};

/** Scripting commands and scans that differ at level 1. */
export function scriptingOverrides(engine: ScriptEngine): Overrides {
  return {
    eval: evalOverride(engine, false),
    eval_ro: evalOverride(engine, false),
    evalsha: evalOverride(engine, true),
    evalsha_ro: evalOverride(engine, true),
    fcall: fcallOverride(engine),
    fcall_ro: fcallOverride(engine),
    'script|load': loadOverride(engine),
    zscan,
  };
}
