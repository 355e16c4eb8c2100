import { FORMATS } from './formats.ts';
import { type Parameter, showLimit } from './parameter.ts';
import type { SettingValue } from './settings.ts';

/** Why `parameter` cannot have this `value`, in the words clients see; null if it can. */
export function reasonAgainst(parameter: Parameter, value: SettingValue): string | null {
  if (!hasForm(parameter, value)) return reasonFor(parameter, value);
  const { only } = parameter;
  if (only?.orHigher === true && Number(value) > Number(only.value)) return null;
  const isAccepted = only === undefined || only.value === value || only.also?.includes(value);
  return isAccepted ? null : only.reason;
}

function hasForm(parameter: Parameter, value: SettingValue): boolean {
  switch (parameter.type) {
    case 'int':
    case 'memory': {
      const min = parameter.type === 'memory' && parameter.percent === true ? -100 : parameter.min;
      return Number.isInteger(value) && Number(value) >= min && Number(value) <= parameter.max;
    }
    case 'fraction':
      return typeof value === 'number' && value > 0 && value < 1;
    case 'bool':
      return typeof value === 'boolean';
    case 'enum':
      return parameter.values.some((word) => word === value);
    case 'string': {
      const { format } = parameter;
      return typeof value === 'string' && (format === undefined || FORMATS[format].accepts(value));
    }
    case 'list':
      return (
        Array.isArray(value) && !value.includes('') && !(parameter.needed && value.length === 0)
      );
    case 'flags':
      return Array.isArray(value) && value.every((flag) => parameter.values.includes(flag));
    case 'buffer-limits':
      return (
        typeof value === 'object' &&
        Object.values(value)
          .flatMap((limit) => Object.values(limit))
          .every((count) => Number.isInteger(count) && Number(count) >= 0)
      );
  }
}

function reasonFor(parameter: Parameter, value: SettingValue): string {
  switch (parameter.type) {
    case 'int':
      return !Number.isInteger(value)
        ? "argument couldn't be parsed into an integer"
        : range(parameter);
    case 'memory':
      return !Number.isInteger(value) ? 'argument must be a memory value' : range(parameter);
    case 'fraction':
      return 'argument must be a number between 0 and 1 exclusive';
    case 'bool':
      return "argument must be 'yes' or 'no'";
    case 'enum':
      return oneOf(parameter.values);
    case 'flags':
      return oneOf(['off', ...parameter.values, 'all']);
    case 'string':
      return parameter.format === undefined
        ? 'argument is invalid'
        : FORMATS[parameter.format].reason;
    case 'list':
      return 'argument must not be empty';
    case 'buffer-limits':
      return 'argument is invalid';
  }
}

function range(limits: { readonly min: number; readonly max: number }): string {
  return `argument must be between ${limits.min} and ${showLimit(limits.max)} inclusive`;
}

function oneOf(words: readonly string[]): string {
  return `argument(s) must be one of the following: ${words.join(', ')}`;
}
