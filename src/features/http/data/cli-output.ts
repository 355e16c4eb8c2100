import { unreachable } from '../../../base/assert.ts';
import { readable } from '../permissions.ts';
import { quoted } from './escapes.ts';
import type { Excerpt } from './excerpts.ts';

/** A reply as redis-cli prints it in a terminal. `isReport`: a string is shown as lines, as for INFO. */
export function cliOutput(reply: Excerpt, isReport = false): string {
  const { kind, text, omitted } = reply;
  const rest = omitted > 0 ? `... (${omitted} more bytes)` : '';
  switch (kind) {
    case 'nil':
      return '(nil)';
    case 'integer':
      return `(integer) ${text}`;
    case 'status':
      return readable(text) + rest;
    case 'error':
      return `(error) ${readable(text)}${rest}`;
    case 'bulk':
      return (
        (isReport ? text.split(/\r?\n/).map(readable).join('\n').trimEnd() : quoted(text)) + rest
      );
    case 'array':
      return numbered(reply);
    default:
      return unreachable(kind);
  }
}

function numbered({ items, omitted }: Excerpt): string {
  const width = `${items.length}) `.length;
  const lines = items.map(
    (item, i) =>
      `${i + 1}) `.padStart(width) + cliOutput(item).replaceAll('\n', `\n${' '.repeat(width)}`),
  );
  if (omitted > 0) lines.push(`... (${omitted} more items)`);
  return lines.join('\n') || '(empty array)';
}
