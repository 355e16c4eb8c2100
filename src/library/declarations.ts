import type { Parameter } from '../config/parameter.ts';
import { namesOf, PARAMETERS } from '../config/parameters.ts';
import { PORT_NAMES } from './options.ts';

/** `api.ts` declares the first three itself; `start()` refuses to change the others. */
const NOT_LISTED = ['dir', 'port', 'gateway', 'standalone', 'daemonize'];

/**
 * The declaration file of the package's main export. `api` and `start` are the compiler's declarations of
 * those files. The parameters are added from their table, so that editors show their values and texts.
 */
export function declarations(api: string, start: string): string {
  const fields = PARAMETERS.filter(({ name }) => !NOT_LISTED.includes(name)).flatMap((parameter) =>
    namesOf(parameter).map(
      (name) =>
        `    /** ${describe(parameter).replaceAll('*/', '* /')} */\n` +
        `    readonly '${name}'?: ${typeOf(parameter)} | undefined;\n`,
    ),
  );
  return [
    '/// <reference lib="esnext.disposable" />\n',
    api,
    start.replace(/^import .*\n/gm, ''),
    `export interface ServerParameters {\n${fields.join('')}}\n`,
  ].join('');
}

function describe({ text, ignored, unsupported, only }: Parameter): string {
  const limit = ignored ?? unsupported;
  if (only !== undefined) return `Only its default is accepted: ${only.reason}`;
  return limit === undefined ? text : `No effect: ${limit}`;
}

function typeOf(parameter: Parameter): string {
  switch (parameter.type) {
    case 'fraction':
    case 'int':
      return PORT_NAMES.some((name) => name === parameter.name) ? 'Port' : 'number';
    case 'memory':
      return 'number | string';
    case 'bool':
      return "boolean | 'yes' | 'no'";
    case 'enum': {
      const words = parameter.values.map((word) => `'${word}'`);
      const isSwitch = ['yes', 'no'].every((word) => parameter.values.includes(word));
      return [...words, ...(isSwitch ? ['boolean'] : [])].join(' | ');
    }
    case 'string':
      return parameter.words === true ? 'string | readonly string[]' : 'string';
    case 'list':
      return parameter.separator === ' ' ? 'string | readonly string[]' : 'string';
    case 'flags':
    case 'buffer-limits':
      return 'string | readonly string[]';
  }
}
