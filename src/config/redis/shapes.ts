import { INT32_MAX, INT64_MAX, type Parameter, type StringFormat } from '../parameter.ts';
import type { SettingValue } from '../settings.ts';

/** Short forms for the many Redis parameters that balsa only validates and shows. */
const COMMON = { change: 'any-time', text: '' } as const;

/** `names` is `name` or `name|alias`. */
function named(names: string): Pick<Parameter, 'name' | 'alias' | 'change' | 'text'> {
  const [name = '', alias] = names.split('|');
  return { ...COMMON, name, ...(alias !== undefined && { alias }) };
}

export function yes(names: string): Parameter {
  return { ...named(names), type: 'bool', default: true };
}

export function no(names: string): Parameter {
  return { ...named(names), type: 'bool', default: false };
}

export function int(names: string, value: number, min = 0, max: number = INT32_MAX): Parameter {
  return { ...named(names), type: 'int', default: value, min, max };
}

export function long(names: string, value: number, min = 0): Parameter {
  return int(names, value, min, INT64_MAX);
}

export function size(names: string, value: number, min = 0): Parameter {
  return { ...named(names), type: 'memory', default: value, min, max: INT64_MAX };
}

/** The first of the space-separated `words` is the default. */
export function oneOf(names: string, words: string): Parameter {
  const values = words.split(' ');
  return { ...named(names), type: 'enum', default: values[0] ?? '', values };
}

export function text(names: string, value = '', format?: StringFormat): Parameter {
  return {
    ...named(names),
    type: 'string',
    default: value,
    words: true,
    ...(format && { format }),
  };
}

export function hidden(parameter: Parameter): Parameter {
  return { ...parameter, hidden: true };
}

export function because(ignored: string, parameters: readonly Parameter[]): Parameter[] {
  return parameters.map((parameter) => ({ ...parameter, ignored }));
}

export function warned(parameter: Parameter, unsupported: string): Parameter {
  return { ...parameter, unsupported };
}

export function refused(
  parameter: Parameter,
  alternative: string,
  more: Pick<NonNullable<Parameter['only']>, 'also' | 'orHigher' | 'wasAccepted'> = {},
): Parameter {
  const reason = `${parameter.name} is not supported: ${alternative}`;
  // The default of a parameter is one of its values.
  return { ...parameter, only: { value: parameter.default as SettingValue, reason, ...more } };
}

/** For a parameter whose other values a release has accepted: see `refusals.ts`. */
export function noLongerAccepted(
  parameter: Parameter,
  alternative: string,
  also: readonly SettingValue[] = [],
): Parameter {
  return refused(parameter, alternative, { also, wasAccepted: true });
}
