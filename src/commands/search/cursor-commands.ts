/** FT.CURSOR. A cursor lives on the node whose client has opened it: see `features/search/cursors.ts`. */

import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { parseIntegerText } from '../../resp/numbers.ts';
import { ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import { excerpt } from '../../search/errors.ts';
import type { ContainerCommand, LocalCommand } from '../command.ts';
import { Postponed } from '../local.ts';

const BAD_ID = new ErrorReply('Bad cursor ID');
const NO_CURSOR = new ErrorReply('Cursor does not exist');
const FACTS = { flags: ['readonly', 'module'], group: 'search', since: '8.0.0' } as const;

function pageSize([option, text = '']: readonly string[]): number | ErrorReply {
  if (option === undefined) return 0;
  if (option.toUpperCase() !== 'COUNT')
    return new ErrorReply(`Unknown argument \`${excerpt(option)}\``);
  return /^\d+$/.test(text)
    ? Number(text)
    : new ErrorReply(`Bad value for COUNT: \`${excerpt(text)}\``);
}

const read: LocalCommand = {
  ...FACTS,
  kind: 'local',
  name: 'ft.cursor|read',
  arity: -4,
  summary: 'Returns the next rows of an aggregation that was started on this node.',
  complexity: 'O(N) for N rows',
  syntax: 'index cursor [COUNT count]',
  run({ node, session }, args) {
    const id = parseIntegerText(args.string(3));
    if (id === undefined) return BAD_ID;
    const options = args.strings().slice(4);
    if (options.length > 2)
      return new ErrorReply(`Unknown argument \`${excerpt(args.string(6))}\``);
    const count = pageSize(options);
    if (typeof count !== 'number') return count;
    const name = { user: session.user, index: args.string(2), id: Number(id) };
    const page = (): Reply =>
      node.cursors.read(name, count) ?? new ErrorReply(`Cursor not found, id: ${id}`);
    return new Postponed((done) => node.cursors.confirm(name, (error) => done(error ?? page())));
  },
};

const del: LocalCommand = {
  ...FACTS,
  kind: 'local',
  name: 'ft.cursor|del',
  arity: 4,
  summary: 'Drops the remaining rows of an aggregation that was started on this node.',
  complexity: 'O(1)',
  syntax: 'index cursor',
  run({ node, session }, args) {
    const id = parseIntegerText(args.string(3));
    if (id === undefined) return BAD_ID;
    const name = { user: session.user, index: args.string(2), id: Number(id) };
    return node.cursors.delete(name) ? OK : NO_CURSOR;
  },
};

export const ftCursor: ContainerCommand = {
  ...FACTS,
  kind: 'container',
  name: 'ft.cursor',
  arity: -2,
  level: FOURTH_LEVEL,
  summary: 'Commands on the cursors of FT.AGGREGATE.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [read, del],
};
