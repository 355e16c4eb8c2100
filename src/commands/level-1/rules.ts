import {
  type FeatureLevel,
  FIFTH_LEVEL,
  FIRST_LEVEL,
  SECOND_LEVEL,
} from '../../base/feature-level.ts';
import { type Command, type DataCommand, dataCommand } from '../command.ts';
import type { ScriptEngine } from '../scripting/script-run.ts';
import { DATA_OVERRIDES } from './data.ts';
import type { Override, Overrides } from './override.ts';
import { scriptingOverrides } from './scripting.ts';
import { TRANSACTION_OVERRIDES } from './transactions.ts';

/** Makes commands follow the rules of level 1 while the cluster is at that level. */
export class Level1Rules {
  readonly #overrides: Overrides;
  readonly #level: () => FeatureLevel;

  /** `level` is that of this node's keyspace, which `parse` cannot see. */
  constructor(engine: ScriptEngine, level: () => FeatureLevel) {
    this.#overrides = {
      ...DATA_OVERRIDES,
      ...TRANSACTION_OVERRIDES,
      ...scriptingOverrides(engine),
    };
    this.#level = level;
  }

  apply(command: Command): Command {
    if (command.kind === 'local') return command;
    if (command.kind !== 'container') return this.applyToData(command);
    const subcommands = command.subcommands.map((sub) =>
      sub.kind === 'local' ? sub : this.applyToData(sub),
    );
    return { ...command, subcommands };
  }

  /** A command that is the same at all levels is returned as it is, and so pays nothing. */
  applyToData(current: DataCommand): DataCommand {
    const override = this.#overrides[current.name];
    if (override === undefined) return current;
    const { run } = override;
    const rejects: Readonly<Record<FeatureLevel, Override['rejects']>> = {
      [FIRST_LEVEL]: override.rejects,
      [SECOND_LEVEL]: override.rejectsAtLevel2,
    };
    return dataCommand({
      ...current,
      effect: current.effect ?? null,
      parse: (args) => {
        const level = this.#level();
        if (level >= FIFTH_LEVEL) return current.parse(args);
        return (
          override.rejectsBeforeLevel5?.(args) ?? rejects[level]?.(args) ?? current.parse(args)
        );
      },
      run: (context, request) =>
        run !== undefined && context.keyspace.level === FIRST_LEVEL
          ? run(context, request, current)
          : current.run(context, request),
    });
  }
}
