import type { Command, CommandGroup } from './command.ts';
import { dataCommands } from './data-commands.ts';
import { localCommands } from './local-commands.ts';
import { MISSING } from './missing.ts';
import { command } from './server/command.ts';

const TITLES: Readonly<Record<CommandGroup, string>> = {
  generic: 'Keys',
  string: 'Strings',
  bitmap: 'Bitmaps',
  hash: 'Hashes',
  list: 'Lists',
  set: 'Sets',
  'sorted-set': 'Sorted sets',
  geo: 'Geo',
  hyperloglog: 'HyperLogLogs',
  stream: 'Streams',
  json: 'JSON',
  search: 'Search',
  bf: 'Bloom filters',
  transactions: 'Transactions',
  scripting: 'Scripts and functions',
  pubsub: 'Pub/sub',
  connection: 'Connections',
  server: 'Server',
  cluster: 'Cluster, for clients',
  raft: 'Cluster, for operators',
};

const INTRODUCTION = `# Commands

<!-- Generated from the table of commands in src/commands. To change it, edit that and run \\\`make docs\\\`. -->

Commands, replies and errors are those of Redis 8.8, with some of Valkey's and [a few differences](compatibility.md).
"Since" is the version of Redis or Valkey that introduced the command, of its module for JSON, search and Bloom filters, or of balsa for its own commands.
\\\`COMMAND DOCS\\\` returns the same information to programs.
`.replaceAll('\\`', '`');

const NOT_HERE = `## Missing commands

balsa rejects these commands of Redis 8.8 as unknown.

| Commands | Why |
|---|---|
`;

const MISSING_TYPES = `## Missing data types

balsa lacks these types of Redis 8. Their commands get an error that names the type, also in transactions and scripts.
[Migrating](migrating.md) says what happens to such keys in a file or on a followed server.

| Type | Commands |
|---|---|
| Array | \`ARSET\`, \`ARGET\` and the other \`AR*\` commands |
| Vector set | \`VADD\`, \`VSIM\` and the other \`V*\` commands. [Search](search.md) finds similar vectors in hashes and JSON. |
| Time series | \`TS.*\` |
| Cuckoo filter | \`CF.*\`. [Bloom filters](bloom.md) are built in. |
| Count-min sketch, top-k, t-digest | \`CMS.*\`, \`TOPK.*\`, \`TDIGEST.*\` |
`;

/** The text of docs/commands.md. */
export function commandsPage(): string {
  const all: readonly Command[] = [...dataCommands, ...localCommands, command].flatMap(callable);
  const sections: string[] = [];
  for (const [group, title] of Object.entries(TITLES)) {
    const members = all.filter((one) => one.group === group);
    if (members.length > 0) sections.push(section(title, members));
  }
  const missing = NOT_HERE + MISSING.map(missingRow).join('');
  return [INTRODUCTION, ...sections, missing, MISSING_TYPES].join('\n');
}

/** What can be sent: a container's sub-commands, and the container itself if it does something. */
function callable(one: Command): Command[] {
  if (one.kind !== 'container') return [one];
  return one.bare === undefined ? [...one.subcommands] : [one.bare, ...one.subcommands];
}

function section(title: string, members: readonly Command[]): string {
  const rows = [...members].sort((a, b) => (a.name < b.name ? -1 : 1)).map(row);
  return `## ${title}\n\n| Command | Description | Complexity | Since |\n|---|---|---|---|\n${rows.join('')}`;
}

function row({ name, syntax, summary, complexity, since, deprecated }: Command): string {
  const call = `${spoken(name)} ${syntax}`.trim();
  const better = deprecated === undefined ? '' : ` Deprecated: use ${deprecated.instead}.`;
  return `| ${cell(`\`${call}\``)} | ${cell(summary + better)} | ${cell(complexity)} | ${since} |\n`;
}

function missingRow({ names, reason }: (typeof MISSING)[number]): string {
  const spelt = names.map((name) => `\`${spoken(name)}\``).join(', ');
  return `| ${spelt} | ${cell(reason)} |\n`;
}

/** A name as clients send it. */
function spoken(name: string): string {
  return name.toUpperCase().replace('|', ' ');
}

/** Escapes bars, which would end the cell. */
function cell(text: string): string {
  return text.replaceAll('|', '\\|');
}
