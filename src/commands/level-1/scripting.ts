import type { ScriptEngine } from '../scripting/script-run.ts';
import type { Overrides } from './override.ts';

/** Scripting commands that differ at level 1. */
export function scriptingOverrides(_engine: ScriptEngine): Overrides {
  return {};
}
