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

const PREFIX = 'search-';
const FACTS = { flags: ['admin', 'noscript', 'module'], group: 'search', since: '8.0.0' } as const;
const MAXIMUM = /^search-max-(search|aggregate)-results$/;

/** The other options are their parameters without the prefix, in upper case and with `_` for `-`. */
const IRREGULAR: ReadonlyMap<string, string> = new Map([
  ['search-ext-load', 'EXTLOAD'],
  ['search-fork-gc-sleep-before-exit', 'FORKGC_SLEEP_BEFORE_EXIT'],
  ['search-friso-ini', 'FRISOINI'],
  ['search-gc-scan-size', 'GCSCANSIZE'],
  ['search-io-threads', 'SEARCH_IO_THREADS'],
  ['search-max-aggregate-results', 'MAXAGGREGATERESULTS'],
  ['search-max-doctablesize', 'MAXDOCTABLESIZE'],
  ['search-max-expansions', 'MAXEXPANSIONS'],
  ['search-max-prefix-expansions', 'MAXPREFIXEXPANSIONS'],
  ['search-max-search-results', 'MAXSEARCHRESULTS'],
  ['search-min-prefix', 'MINPREFIX'],
  ['search-min-stem-len', 'MINSTEMLEN'],
  ['search-no-gc', 'NOGC'],
  ['search-threads', 'SEARCH_THREADS'],
]);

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
    .map(([parameter, text]): Option => {
      const regular = parameter.slice(PREFIX.length).toUpperCase().replaceAll('-', '_');
      return {
        name: IRREGULAR.get(parameter) ?? regular,
        parameter,
        value: shown(parameter, text),
      };
    })
    .filter(({ name }) => wanted === '*' || name === wanted.toUpperCase());
}

function shown(parameter: string, text: string): string | null {
  if (text === 'yes' || text === 'no') return `${text === 'yes'}`;
  return text === '-1' && MAXIMUM.test(parameter) ? 'unlimited' : text || null;
}

function stored({ parameter }: Option, text: string): string {
  if (/^(true|false)$/i.test(text)) return /^t/i.test(text) ? 'yes' : 'no';
  return /^unlimited$/i.test(text) && MAXIMUM.test(parameter) ? '-1' : text;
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
        [[option.parameter, stored(option, args.string(3))]],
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
