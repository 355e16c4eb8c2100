import MagicString from 'magic-string';
import { parseSync } from 'rolldown/utils';

/**
 * Turns the server's bundle from a module into the function that src/server-loader.ts calls, because V8 can
 * cache the compiled code of scripts only. The bundler's own script formats allow no top-level `await`.
 * Every line keeps its number.
 */
export function asFunction(code: string): string {
  const { module } = parseSync('bundle.js', code, { sourceType: 'module' });
  const text = new MagicString(code);
  for (const { start, end, entries, moduleRequest } of module.staticImports) {
    const library = `$require('${moduleRequest.value}')`;
    const named = entries.filter(({ importName }) => importName.name !== null);
    const fields = named.map(({ importName, localName }) =>
      [...new Set([importName.name, localName.value])].join(': '),
    );
    const whole = entries.filter((entry) => !named.includes(entry));
    const targets = [...whole.map(({ localName }) => localName.value), `{ ${fields.join(', ')} }`];
    text.overwrite(start, end, targets.map((target) => `const ${target} = ${library};`).join(' '));
  }
  for (const { start, end, moduleRequest } of module.dynamicImports) {
    const id = code.slice(moduleRequest.start, moduleRequest.end);
    text.overwrite(start, end, `Promise.resolve(${id}).then($require)`);
  }
  for (const { start, end } of module.importMetas) text.overwrite(start, end, '$meta');
  for (const { start } of module.staticExports)
    text.update(start, start + 'export'.length, 'return');
  return `(async function ($require, $meta) { 'use strict'; ${inAscii(text.toString())}\n})`;
}

/** V8 keeps the source in memory, at two bytes a character if one of them needs that. */
function inAscii(code: string): string {
  const escaped = (char: string): string => char.charCodeAt(0).toString(16).padStart(4, '0');
  return code.replace(/[\u0080-\uffff]/g, (char) => `\\u${escaped(char)}`);
}
