import { type FeatureLevel, NEWEST_LEVEL } from '../../src/base/feature-level.ts';
import { NO_HOST, type ScriptHost } from '../../src/lua/redis-library.ts';
import { isError, type Reply } from '../../src/resp/reply.ts';
import { sharedScripts } from '../../src/world/lua-scripts.ts';

interface Options {
  readonly level?: FeatureLevel;
  /** More steps than these throw `spent`. */
  readonly maxSteps?: number;
  readonly host?: Partial<ScriptHost>;
  /** The source is a library, whose function `f` is called. */
  readonly isFunction?: boolean;
  readonly args?: readonly string[];
}

/** Runs a script on the machine that servers use, with all its libraries. */
export function runLua(source: string, options: Options = {}): { reply: Reply; steps: number } {
  const { level = NEWEST_LEVEL, maxSteps = 5e9, isFunction = false, args = [] } = options;
  let steps = 0;
  const work = (more: number): void => {
    steps += more;
    if (steps > maxSteps) throw new Error('spent');
  };
  const script = { source, name: 'f', keys: [], args, isFunction };
  const reply = sharedScripts(level).run(script, { ...NO_HOST, ...options.host, work });
  return { reply, steps };
}

/** The reply of a script, or the text of its error. */
export function luaReply(source: string, options: Options = {}): Reply {
  const { reply } = runLua(source, options);
  return isError(reply) ? reply.text : reply;
}
