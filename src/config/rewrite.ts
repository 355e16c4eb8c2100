import { normalizeTextFile } from '../base/text-file.ts';
import { findParameter } from './parameters.ts';
import { quoteWord, splitLine } from './words.ts';

const HEADER = '# Written by CONFIG REWRITE';

/**
 * The text of a configuration file that sets `values` (byte strings) and keeps the comments and
 * order of `old`: a parameter stays on its first line, and new ones go at the end. Arguments of
 * `loadmodule` are removed, as the parameters they stood for are written out.
 */
export function rewriteFile(
  old: string,
  values: readonly (readonly [name: string, value: string])[],
): string {
  const left = new Map(values);
  const lines: string[] = [];
  for (const line of old === '' ? [] : normalizeTextFile(old).replace(/\n$/, '').split('\n')) {
    const words = line.trim().startsWith('#') ? [] : (splitLine(line) ?? []);
    const first = (words[0] ?? '').toLowerCase();
    const parameter = findParameter(first);
    if (first === 'loadmodule') {
      lines.push(`loadmodule ${quoteWord(words[1] ?? '')}`);
    } else if (parameter === undefined) {
      lines.push(line);
    } else {
      const value = left.get(parameter.name);
      left.delete(parameter.name);
      if (value !== undefined) lines.push(directive(parameter.name, value));
    }
  }
  if (left.size > 0 && !lines.includes(HEADER)) lines.push(HEADER);
  for (const [name, value] of left) lines.push(directive(name, value));
  return lines.map((line) => `${line}\n`).join('');
}

/** Parameters of several words are written as separate words, so that each can be read on its own. */
function directive(name: string, value: string): string {
  const parameter = findParameter(name);
  const several =
    name === 'save' ||
    name === 'replicaof' ||
    parameter?.type === 'flags' ||
    parameter?.type === 'buffer-limits' ||
    (parameter?.type === 'list' && parameter.separator === ' ');
  const words = several && value !== '' ? value.split(' ') : [value];
  return [name, ...words.map(quoteWord)].join(' ');
}
