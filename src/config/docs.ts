import { type Parameter, showLimit } from './parameter.ts';
import { namesOf, PARAMETERS } from './parameters.ts';
import { defaultReading } from './values.ts';

const INTRODUCTION = `# Configuration

<!-- Generated from the table in src/config. To change it, edit the table and run \`make docs\`. -->

Set parameters on the command line, in a file in the form of \`redis.conf\`, or both. The last value wins.

    balsa-server /etc/balsa.conf --port 5001 --raft.addr 10.0.0.1:5001
    echo 'maxmemory 128mb' | balsa-server -

\`CONFIG GET\` and \`CONFIG SET\` read and change parameters of a running node. They act on the node they are sent to,
but on the standalone port \`CONFIG SET\` [changes all nodes](clients.md#config-set-for-all-nodes).
\`CONFIG SET\` takes several pairs, and sets all of them or none. \`CONFIG REWRITE\` saves the changes to the file.

\`aclfile\`, \`unixsocket\` and \`raft.log-filename\` are relative to \`dir\`. Other paths are relative to the working directory;
at launch, included files and TLS files that are not there are looked up in \`dir\`. Paths must be valid UTF-8.

Sizes are in bytes, or have a unit: \`k\`, \`m\` and \`g\` are powers of 1000, \`kb\`, \`mb\` and \`gb\` powers of 1024. Names, units
and words are case-insensitive.

The column "Changed" says when you can set a parameter: at **any time**, **before** the node joins or creates **a cluster**,
or **at launch**.
`;

const TOPICS = `## Using a redis.conf

The stock and rewritten files of Redis 5 to 8 and Valkey start balsa. Add \`raft.peers\`, or \`--standalone\` for a single node.
One start reports every bad line. Directives that balsa does not implement are [refused](#refused),
[accepted with a warning](#accepted-with-a-warning) or [without effect](#without-effect).

A new cluster [loads the RDB or append-only file](migrating.md#start-on-rediss-files) that it finds in \`dir\`.

| Directive | Meaning |
|---|---|
| \`include PATH\` | Reads another file. With \`*\`, \`?\` or \`[...]\`, reads all matching files in sorted order; there may be none. |
| \`requirepass-file PATH\` | Reads that password from a file of one line, at the start. An empty or missing file stops the start. Likewise \`masterauth-file\`, \`raft.cluster-password-file\` and \`ldap.search_bind_passwd-file\`. |
| \`--defaults PATH\` | Only on the command line: reads a file before all else, as the [image](deploying.md#containers) does. Its \`standalone yes\` yields to the settings of a cluster, such as \`raft.peers\`, \`raft.addr\` or \`cluster-enabled yes\`. |
| \`user NAME RULES\` | Defines an [ACL user](users.md). |
| \`rename-command NAME NEW\` | Renames a command for this node's clients; \`""\` disables it. |
| \`sentinel ...\` | Refused. Nodes answer Sentinel clients themselves, on \`raft.sentinel-port\`. |

### Renamed commands

Give all nodes the same \`rename-command\` lines. They also apply in transactions, in scripts and after \`RAFT\`. ACL rules,
\`MONITOR\` and \`SLOWLOG\` use the original names.

- Every node runs a script, so scripts use the leader's names, which the Raft log records. A node that renames a command
  which scripts can call refuses scripts while the leader's names differ from its own, and at feature level 1.
- Renaming \`CONFIG\` disables \`RAFT.CONFIG\`, unless that has its own line. Any rename disables \`RAFT.DEBUG EXEC\`.
- \`AUTH\`, \`RAFT.NODE\` and \`RAFT.PEER\` cannot be renamed, because nodes send them to each other.

## Lease reads

By default the leader confirms its leadership with a majority before it answers a read, which needs no clock. With
\`raft.quorum-reads lease\` it skips that round trip for a short time after a majority has answered, because those nodes
will not vote for another leader within their election timeout. Reads stay linearizable only if all of these hold:

1. The monotonic clocks of all nodes run at about the same rate. The time of day does not matter.
2. The leader's monotonic clock never stops, as it can when a virtual machine is suspended or migrated.
3. No node restarts immediately with a shorter \`raft.election-timeout\`. Keep it down for the old timeout first.

Otherwise a deposed leader can return stale data until its lease expires. Writes are safe in either case.
`;

const LAUNCH_FORMS = `## Launch lines of RedisRaft

balsa accepts the launch lines of all versions of RedisRaft. It logs the path after \`--loadmodule\` and loads nothing. It reads the
arguments after the path as RedisRaft did.

    balsa-server --port 5001 --loadmodule redisraft.so raft-log-filename=log1.db addr=10.0.0.1:5001
    balsa-server --port 5001 --loadmodule redisraft.so raft-log-filename log1.db addr 10.0.0.1:5001
    balsa-server --port 5001 --loadmodule redisraft.so --raft.log-filename log1.db --raft.addr 10.0.0.1:5001

The first two forms, \`RAFT.CONFIG GET\` and \`RAFT.CONFIG SET\` also accept the old names below. As in RedisRaft, \`KB\`, \`MB\` and \`GB\`
are powers of 1000 there, and \`KiB\`, \`MiB\` and \`GiB\` powers of 1024.

| Old name | Current name |
|---|---|
`;

const LAUNCH_NAMES: readonly (readonly [string, string])[] = [
  ['cluster-start-hslot', 'first slot of `raft.slot-config`'],
  ['cluster-end-hslot', 'last slot of `raft.slot-config`'],
  ['raftize-all-commands', 'no effect: every command goes through the log'],
  ['loglevel error, info', '`raft.loglevel` warning, notice'],
];

/** The text of docs/configuration.md. */
export function configurationPage(): string {
  const visible = PARAMETERS.filter(
    (p) => p.hidden !== true && !p.only && !p.ignored && !p.unsupported,
  );
  const raft = visible.filter((p) => p.name.startsWith('raft.'));
  const server = visible.filter((p) => !p.name.startsWith('raft.'));
  const tests = PARAMETERS.filter(
    (p) => p.hidden === true && !p.only && !p.ignored && !p.unsupported,
  );
  return [
    INTRODUCTION,
    TOPICS,
    section('Raft and the cluster', '', raft),
    section('The server', 'These work as in Redis, unless the table says otherwise.\n\n', server),
    section(
      'Hidden',
      '`CONFIG GET` shows these only when asked for the exact name, not for a pattern.\n\n',
      tests,
    ),
    refusedSection(),
    warnedSection(),
    ignoredSection(),
    LAUNCH_FORMS + renamed(),
  ].join('\n');
}

function section(title: string, text: string, parameters: readonly Parameter[]): string {
  const head = '| Name | Default | Values | Changed | Description |\n|---|---|---|---|---|\n';
  return `## ${title}\n\n${text}${head}${parameters.map(row).join('')}`;
}

function row(parameter: Parameter): string {
  const shown = defaultReading(parameter).text;
  const cells = [
    names(parameter),
    shown === '' ? 'empty' : `\`${shown}\``,
    values(parameter),
    changed(parameter),
    parameter.text,
  ];
  return `| ${cells.join(' | ')} |\n`;
}

function values(parameter: Parameter): string {
  switch (parameter.type) {
    case 'fraction':
      return 'above 0, below 1';
    case 'int':
      return `${parameter.min} to ${showLimit(parameter.max)}${parameter.unit ? ` ${parameter.unit}` : ''}`;
    case 'memory':
      return `size, ${parameter.min} to ${showLimit(parameter.max)}`;
    case 'bool':
      return 'yes, no';
    case 'enum':
      return parameter.values.join(', ');
    case 'flags':
      return ['off', ...parameter.values, 'all'].join(', ');
    case 'list':
      return parameter.separator === ',' ? 'comma-separated list' : 'space-separated list';
    case 'buffer-limits':
      return 'class hard soft seconds, …';
    case 'string':
      return 'string';
  }
}

function changed(parameter: Parameter): string {
  switch (parameter.change) {
    case 'any-time':
      return 'any time';
    case 'before-cluster':
      return 'before a cluster';
    case 'launch':
    case 'protected':
      return 'at launch';
  }
}

function refusedSection(): string {
  const refused = PARAMETERS.filter((p) => p.only !== undefined);
  const lines = refused.map((p) => {
    const allowed = [defaultReading(p).text || '""', ...(p.only?.also ?? [])].join('`, `');
    return `| ${names(p)} | \`${allowed}\` | ${p.only?.reason} |\n`;
  });
  const text =
    'balsa does not start with any other value for these, and `CONFIG SET` refuses it. If an earlier release accepted the value, a node that has data starts, with a warning.\n\n';
  return `## Refused\n\n${text}| Name | Accepted | Why |\n|---|---|---|\n${lines.join('')}`;
}

function names(parameter: Parameter): string {
  return namesOf(parameter)
    .map((name) => `\`${name}\``)
    .join(', ');
}

function warnedSection(): string {
  const rows = PARAMETERS.filter((p) => p.unsupported !== undefined).map(
    (p) => `| ${names(p)} | ${p.unsupported} |\n`,
  );
  const text =
    'balsa lacks these features. A value other than the default logs a warning, at launch and at `CONFIG SET`.\n\n';
  return `## Accepted with a warning\n\n${text}| Name | Alternative |\n|---|---|\n${rows.join('')}`;
}

function ignoredSection(): string {
  const reasons = new Set(PARAMETERS.flatMap((p) => p.ignored ?? []));
  const rows = [...reasons].map((reason) => {
    const group = PARAMETERS.filter((p) => p.ignored === reason);
    return `| ${reason} | ${group.map(names).join(', ')} |\n`;
  });
  const text =
    'These tune the internals of Redis or Valkey, or say when those refuse a command that balsa serves. balsa validates them and shows them in `CONFIG GET`.\n\n';
  return `## Without effect\n\n${text}| Why | Names |\n|---|---|\n${rows.join('')}`;
}

function renamed(): string {
  const rows = PARAMETERS.flatMap((p) =>
    (p.legacy ?? [])
      .filter((name) => `raft.${name}` !== p.name)
      .map((name): readonly [string, string] => [name, `\`${p.name}\``]),
  );
  const all = [...rows, ...LAUNCH_NAMES];
  const table = all.map(([old, now]) => `| \`${old}\` | ${now} |\n`).join('');
  return `${table}\nAll other old names are the current ones without \`raft.\`.\n`;
}
