import { optionName, PREFIX, parameterValue } from '../../commands/search/option-names.ts';
import { findParameter, namesOf, PARAMETERS } from '../parameters.ts';

/** The parameters of Redis's search and Bloom modules, by their names behind `loadmodule`. */
const BY_ARGUMENT: ReadonlyMap<string, string> = new Map([
  ...PARAMETERS.flatMap(namesOf)
    .filter((name) => name.startsWith(PREFIX))
    .map((name): [string, string] => [optionName(name), name]),
  ['ERROR_RATE', 'bf-error-rate'],
  ['INITIAL_SIZE', 'bf-initial-size'],
]);

export interface ModuleArguments {
  readonly settings: readonly (readonly [parameter: string, value: string])[];
  /** The words that belong to no parameter of balsa. */
  readonly others: readonly string[];
}

export function readModuleArguments(words: readonly string[]): ModuleArguments {
  const settings: [string, string][] = [];
  const others: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const [word = '', next = ''] = words.slice(at, at + 2);
    const parameter = findParameter(BY_ARGUMENT.get(word.toUpperCase()) ?? word);
    if (parameter === undefined || !/^(search-|bf-|json\.)/.test(parameter.name)) others.push(word);
    else if (parameter.type === 'bool' && !/^(true|false|yes|no)$/i.test(next))
      settings.push([parameter.name, 'yes']);
    else {
      settings.push([parameter.name, parameterValue(parameter.name, next)]);
      at++;
    }
  }
  return { settings, others };
}
