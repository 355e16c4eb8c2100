/**
 * A cluster on this machine: starts the nodes, joins them as a person would with redis-cli, and
 * runs until Ctrl-C. A restart continues with the same data. `make cluster` runs it; `--help`
 * explains the rest.
 */
import { spawn } from 'node:child_process';
import { type Info, LocalCluster, removeCluster } from './support/local-cluster.ts';
import type { LocalNode } from './support/local-node.ts';
import { HELP, readOptions, UserError } from './support/local-options.ts';

const COLUMNS: readonly (readonly [title: string, field: string])[] = [
  ['node id', 'raft_node_id'],
  ['role', 'raft_role'],
  ['term', 'raft_current_term'],
  ['current', 'raft_current_index'],
  ['commit', 'raft_commit_index'],
  ['applied', 'raft_last_applied_index'],
];

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function table(nodes: readonly LocalNode[], infos: readonly Info[]): string {
  const groups = [...new Set(infos.map((info) => info['raft_dbid']))];
  const groupOf = (i: number): string[] =>
    groups.length > 1 ? [String(groups.indexOf(infos[i]?.['raft_dbid']) + 1)] : [];
  const rows = [
    [...(groups.length > 1 ? ['group'] : []), ...COLUMNS.map(([title]) => title), 'address'],
    ...nodes.map((node, i) => [
      ...groupOf(i),
      ...COLUMNS.map(([, field]) => infos[i]?.[field] ?? ''),
      node.address,
    ]),
  ];
  const widths = rows[0]?.map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0))) ?? [];
  return rows
    .map((row) => `  ${row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join('  ')}`.trimEnd())
    .join('\n');
}

function howToConnect(nodes: readonly LocalNode[]): string {
  const [first] = nodes;
  const folder = first?.certificates ?? null;
  const tls =
    folder === null
      ? ''
      : ` --tls --cacert ${folder}/ca.crt --cert ${folder}/client.crt --key ${folder}/client.key`;
  const scheme = folder === null ? 'redis' : 'rediss';
  const status =
    first?.isSharded && folder === null ? `\n\n  balsa-admin cluster status ${first.address}` : '';
  return `Connect any Redis client to any node${folder === null ? '' : ', with a certificate of this cluster'}

  redis-cli -p ${first?.plainPort}${tls}

  ${nodes.map(({ plainPort }) => `${scheme}://127.0.0.1:${plainPort}`).join('\n  ')}

Cluster clients and balsa-admin use the main ports, from ${first?.port} on${status}

Ctrl-C stops the cluster; started again it has its data.`;
}

function consoles(nodes: readonly LocalNode[]): string {
  const urls = nodes.filter(({ httpPort }) => httpPort > 0).map((node) => node.consoleUrl);
  if (urls.length === 0) return '';
  const needs = nodes[0]?.certificates ? ', with the client certificate below' : '';
  return `Open the console of any node${needs}; its metrics are at /metrics

  ${urls.join('\n  ')}

`;
}

/** Runs a command to its end; resolves with its exit code. */
function run(command: readonly string[], stop: AbortSignal): Promise<number> {
  const [program = '', ...words] = command;
  return new Promise((resolve, reject) => {
    const child = spawn(program, words, { stdio: 'inherit' });
    stop.addEventListener('abort', () => child.kill('SIGTERM'));
    child.once('error', (error) => reject(new UserError(`Cannot run it: ${error.message}`)));
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

/** Resolves with the exit code when there is nothing left to run for. */
async function stay(cluster: LocalCluster, command: readonly string[]): Promise<number> {
  const infos = await cluster.start();
  print(infos.length === 0 ? '' : `\n${table(cluster.nodes, infos)}\n`);
  if (command.length === 0) print(consoles(cluster.nodes) + howToConnect(cluster.nodes));
  const ended = cluster.ended().then(() => {
    throw new UserError('No node is left');
  });
  const stopped = new AbortController();
  if (command.length === 0) return ended;
  print(`Running ${command.join(' ')}\n`);
  try {
    return await Promise.race([run(command, stopped.signal), ended]);
  } finally {
    stopped.abort();
  }
}

async function main(): Promise<number> {
  const options = readOptions(process.argv.slice(2));
  if (options === null) {
    print(HELP);
    return 0;
  }
  if (options.clean) {
    print(await removeCluster(options.folder));
    return 0;
  }
  const cluster = new LocalCluster(options, print);
  let asked = false;
  const told = new Promise<number>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(signal, () => {
        if (asked) cluster.kill();
        asked = true;
        resolve(0);
      });
    }
    // The reader of a pipe has seen enough (`make cluster | head`): no process may stay behind.
    process.stdout.on('error', () => resolve(0));
  });
  let code = 1;
  try {
    code = await Promise.race([told, stay(cluster, options.command)]);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    process.stderr.write(`\n${error.message}\n`);
  } finally {
    const well = await cluster.stop();
    if (!well && code === 0) code = 1;
  }
  return code;
}

main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    process.stderr.write(
      error instanceof UserError
        ? `${error.message}\nSee --help\n`
        : `${error instanceof Error ? error.message : String(error)}\n`,
    );
    process.exit(1);
  },
);
