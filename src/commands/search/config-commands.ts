/** FT.CONFIG: the `search-*` parameters, under the names that they had before Redis 8. */

import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import {
  ErrorReply,
  MapReply,
  OK,
  ProtocolReply,
  type Reply,
  SimpleString,
} from '../../resp/reply.ts';
import { excerpt } from '../../search/errors.ts';
import { namedValues } from '../../search/results.ts';
import type { ContainerCommand, LocalCommand } from '../command.ts';
import { optionName, optionValue, PREFIX, parameterValue } from './option-names.ts';

const FACTS = { flags: ['admin', 'noscript'], group: 'search', since: '8.0.0' } as const;

interface Option {
  readonly name: string;
  readonly parameter: string;
  readonly value: string | null;
}

type Context = Parameters<LocalCommand['run']>[0];

/** `wanted` is an option in any case, or `*` for all. */
function optionsOf({ node, session }: Context, wanted: string): Option[] {
  return node
    .configGet(session, [`${PREFIX}*`])
    .map(([parameter, text]) => ({
      name: optionName(parameter),
      parameter,
      value: optionValue(parameter, text),
    }))
    .filter(({ name }) => wanted === '*' || name === wanted.toUpperCase());
}

function listing(options: readonly Option[], detailOf: (option: Option) => Reply): Reply {
  const pairs = options.map((option) => [new SimpleString(option.name), detailOf(option)] as const);
  const flat = pairs.map(([name, detail]) =>
    detail instanceof MapReply ? [name, ...detail.pairs.flat()] : [name, detail],
  );
  return new ProtocolReply(flat, new MapReply(pairs));
}

const get: LocalCommand = {
  ...FACTS,
  kind: 'local',
  name: 'ft.config|get',
  arity: 3,
  summary: 'Returns one search parameter of this node, or with * all.',
  complexity: 'O(1)',
  syntax: 'option',
  run: (context, args) => listing(optionsOf(context, args.string(2)), ({ value }) => value),
};

const help: LocalCommand = {
  ...FACTS,
  kind: 'local',
  name: 'ft.config|help',
  arity: 3,
  summary: 'Returns the value of a search parameter, and its name in CONFIG.',
  complexity: 'O(1)',
  syntax: 'option',
  run: (context, args) =>
    listing(optionsOf(context, args.string(2)), ({ parameter, value }) =>
      namedValues({
        Description: new SimpleString(`The parameter ${parameter}. See docs/configuration.md`),
        Value: value,
      }),
    ),
};

const set: LocalCommand = {
  ...FACTS,
  kind: 'local',
  name: 'ft.config|set',
  arity: 4,
  summary: 'Changes a search parameter, as CONFIG SET does.',
  complexity: 'O(1)',
  syntax: 'option value',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run(context, args) {
    const name = args.string(2);
    const [option] = name === '*' ? [] : optionsOf(context, name);
    if (option === undefined) return new ErrorReply(`Invalid option \`${excerpt(name)}\``);
    return (
      context.node.configSet(
        [[option.parameter, parameterValue(option.parameter, args.string(3))]],
        context.session,
      ) ?? OK
    );
  },
};

export const ftConfig: ContainerCommand = {
  ...FACTS,
  kind: 'container',
  name: 'ft.config',
  arity: -2,
  level: FIFTH_LEVEL,
  summary: 'Commands about the search parameters of this node.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [get, help, set],
};
