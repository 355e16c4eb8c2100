import { type FeatureLevel, FIFTH_LEVEL, NEWEST_LEVEL } from '../base/feature-level.ts';
import type { Command, CommandFlag, CommandGroup } from './command.ts';

const OF_FLAG: Partial<Record<CommandFlag, readonly string[]>> = {
  write: ['write'],
  readonly: ['read'],
  admin: ['admin', 'dangerous'],
  pubsub: ['pubsub'],
  blocking: ['blocking'],
};

const OF_GROUP: Record<CommandGroup, readonly string[]> = {
  string: ['string'],
  generic: ['keyspace'],
  hash: ['hash'],
  list: ['list'],
  set: ['set'],
  'sorted-set': ['sortedset'],
  stream: ['stream'],
  bitmap: ['bitmap'],
  hyperloglog: ['hyperloglog'],
  geo: ['geo'],
  json: ['json'],
  bf: ['bloom'],
  search: ['search'],
  pubsub: [],
  transactions: ['transaction'],
  scripting: ['scripting'],
  connection: ['connection'],
  server: [],
  cluster: [],
  raft: [],
};

/** Categories that name the type of a value. */
const TYPES: readonly string[] = [
  'string',
  'hash',
  'list',
  'set',
  'sortedset',
  'stream',
  'bitmap',
  'hyperloglog',
  'geo',
];

/**
 * Commands whose categories in Redis do not follow from their flags, by those categories. They hold from
 * feature level 5 on. Redis's manual has `@write` for BF.SCANDUMP, which its module lets readers run.
 */
const LISTED: Readonly<Record<string, string>> = {
  search: `ft.create ft.alter ft.info ft.aliasadd ft.aliasupdate ft.aliasdel ft.aliaslist ft.explain
    ft.explaincli`,
  'read search': 'ft.search ft.hybrid ft.profile ft.cursor ft.cursor|read ft.cursor|del',
  'read fast search': 'ft.aggregate',
  'admin slow search': 'ft._list',
  'admin search': 'ft.config ft.config|get ft.config|set ft.config|help',
  json: 'json.debug',
  'read json': 'json.debug|memory json.debug|fields json.debug|depth',
  'write fast bloom': 'bf.reserve',
  'read slow bloom': 'bf.exists bf.mexists bf.scandump',
  'slow blocking connection': 'wait waitaof',
};

export const LISTED_CATEGORIES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries(LISTED).flatMap(([categories, names]) =>
    names.split(/\s+/).map((name) => [name, categories.split(' ')]),
  ),
);

/** The ACL categories of a command, without the `@`. */
export function aclCategories(
  command: Command,
  level: FeatureLevel = NEWEST_LEVEL,
): readonly string[] {
  const listed = level >= FIFTH_LEVEL ? LISTED_CATEGORIES.get(command.name) : undefined;
  if (listed !== undefined) return listed;
  const categories = new Set<string>();
  for (const flag of command.flags) {
    for (const category of OF_FLAG[flag] ?? []) categories.add(category);
  }
  // Who may read need not be allowed to run programs.
  if (command.group === 'scripting') categories.delete('read');
  categories.add(command.flags.includes('fast') ? 'fast' : 'slow');
  const own = command.categories ?? [];
  const namesTypes = own.some((category) => TYPES.includes(category));
  // No group category for containers that do nothing themselves, or for commands that name their types.
  if (!namesTypes && (command.kind !== 'container' || command.bare !== undefined)) {
    for (const category of OF_GROUP[command.group]) categories.add(category);
  }
  for (const category of own) categories.add(category);
  return [...categories];
}
