import { kindOf } from '../../keyspace/json/chars.ts';
import { insertion, replacement } from '../../keyspace/json/edits.ts';
import { JsonError } from '../../keyspace/json/error.ts';
import { LEGACY_ROOT } from '../../keyspace/json/path.ts';
import { unquote } from '../../keyspace/json/values.ts';
import type { DataCommand } from '../command.ts';
import { jsonWrite, readTarget, type Target } from './define.ts';
import { changeEach } from './each.ts';
import { type Assignment, readAssignment } from './set.ts';

export const strappend: DataCommand = jsonWrite<Assignment>({
  name: 'json.strappend',
  arity: -3,
  maxArity: 4,
  grows: true,
  syntax: 'key [path] value',
  summary: 'Adds a JSON string to the end of the strings at a path.',
  parse: (args) =>
    args.count === 4
      ? readAssignment(args)
      : { key: args.string(1), path: LEGACY_ROOT, value: args.string(2) },
  run(draft, request) {
    const { text } = draft.parse(request.value);
    const kind = kindOf(text.charCodeAt(0));
    if (kind !== 'string') throw new JsonError(`WRONGTYPE expected a string but found ${kind}`);
    const { length } = unquote(text);
    return changeEach(draft, request, 'string', (reader, node, edits) => {
      edits.push(insertion(reader.end(node) - 1, text.slice(1, -1)));
      return reader.stringLength(node) + length;
    });
  },
});

export const toggle: DataCommand = jsonWrite<Target>({
  name: 'json.toggle',
  arity: -2,
  maxArity: 3,
  grows: false,
  syntax: 'key [path]',
  summary: 'Inverts the booleans at a path.',
  parse: readTarget,
  run: (draft, target) =>
    changeEach(draft, target, 'boolean', (reader, node, edits) => {
      const value = reader.text(node) === 'false';
      edits.push(replacement(reader, node, String(value)));
      return target.path.isLegacy ? String(value) : Number(value);
    }),
});
