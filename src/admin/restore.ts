import { createLog, logExists, moveLog } from '../../raftlog/index.ts';
import { addressText } from '../base/address.ts';
import { FIRST_LEVEL } from '../base/feature-level.ts';
import { asNodeId, type NodeId } from '../base/ids.ts';
import { messageOf } from '../base/message-of.ts';
import { isAbsolutePath } from '../base/paths.ts';
import { sourceName } from '../commands/follow/state.ts';
import { NO_SET, restoredSetArgs } from '../commands/slots/restored-set.ts';
import { parseReachable } from '../config/formats.ts';
import { quoteWord, toByteString } from '../config/words.ts';
import { nodeIdFromRandom } from '../raft/raft.ts';
import { newSecret } from '../replica/links/handshake.ts';
import { SEGMENTS_LEVEL } from '../replica/log-version.ts';
import { DamagedFiles } from '../replica/repair/damaged-files.ts';
import { markPath } from '../replica/repair/mark.ts';
import type { StoredMeta } from '../replica/snapshot/store/meta.ts';
import { randomDigits } from '../world/random-digits.ts';
import type { Address, Files, Random } from '../world/world.ts';
import { appendCommand } from './append-command.ts';
import type { Place } from './backup-reader.ts';
import { BackupStore } from './backup-store.ts';
import { groupFiles, setProblem } from './cluster/backup-set.ts';
import { onlyWord, readOptions, required } from './options.ts';
import { type NodePaths, nodePaths } from './paths.ts';
import { damageText, partText, type SnapshotReport } from './report.ts';
import { countText, timeText } from './sizes.ts';
import { copySnapshot } from './snapshot-copy.ts';
import { appendUnfollow, unfollowText } from './source/unfollow.ts';
import {
  type AdminCommand,
  AdminError,
  type AdminTools,
  DONE,
  folderOf,
  LookError,
  type StoreView,
  UsageError,
} from './tools.ts';
import { verifyBackup } from './verify-snapshot.ts';
import { finished, given } from './waiting.ts';

export const DEFAULT_ADDRESS = '127.0.0.1:6379';

const CONFIGURATION_HINT: string =
  'That sets no TLS and no passwords. If you have a configuration file, put it first,\n' +
  'and leave out --port and --bind.';

const HELP = `balsa-admin restore --dir DIR [options] FILE
balsa-admin restore --dir DIR --addr HOST:PORT,HOST:PORT,... [options] BACKUP-DIR

Creates a new one-node cluster from the backup FILE. Start a server on DIR, then join empty nodes
to it. The original cluster may keep running; its files cannot be used in the new one.

From a backup of all groups, creates one node of each in DIR/group-1, DIR/group-2 and so on; --addr
lists their addresses. Start them, and link them with balsa-admin cluster create.

  --dir DIR             data directory; created if missing
  --log-filename NAME   the node's raft.log-filename; default: redisraft.db
  --addr HOST:PORT      the node's raft.addr; default: ${DEFAULT_ADDRESS}
  --force               rename an existing log and snapshot to NAME.<time>.bak
  --allow-mixed         accept groups from different backups, also when they are linked later.
                        Transactions across groups may then be half done

The whole file is verified first. The log is written last, so after an interrupted restore
DIR belongs to no cluster: run the command again.

Keys whose TTL has run out since the backup expire as soon as the new node leads. If the cluster
followed another server (REPLICAOF), the new one does not.
`;

export const restore: AdminCommand = {
  name: 'restore',
  help: HELP,
  run: async (args, tools) => {
    const known = { values: ['dir', 'log-filename', 'addr'], flags: ['force', 'allow-mixed'] };
    const options = readOptions(args, known);
    const file = onlyWord(options, 'file');
    const dir = required(options, 'dir', 'DIR');
    const logFilename = options.values.get('log-filename');
    const text = options.values.get('addr') ?? DEFAULT_ADDRESS;
    const force = options.values.has('force');
    const allowsMixed = options.values.has('allow-mixed');
    const files = tools.look.exists(file) ? groupFiles(tools, file) : null;
    if (files !== null) {
      const addresses = options.values.get('addr')?.split(',').map(readAddress) ?? [];
      return restoreGroups(tools, files, { dir, addresses, logFilename, force, allowsMixed });
    }
    const address = readAddress(text);
    if (!tools.look.exists(file)) throw new LookError(`${file}: no such file`);
    const paths = nodePaths(dir, logFilename);
    const restoring = new Restoring(tools, { file, dir, paths, address, force, allowsMixed });
    await restoring.write(await restoring.prepare());
    restoring.explain(logFilename);
    return DONE;
  },
};

/** Nothing is written before all files are found intact, and to fit together. */
async function restoreGroups(
  tools: AdminTools,
  files: readonly string[],
  wanted: Pick<Wanted, 'dir' | 'force' | 'allowsMixed'> & {
    readonly addresses: readonly Address[];
    readonly logFilename: string | undefined;
  },
): Promise<number> {
  const { addresses, logFilename, force, allowsMixed } = wanted;
  const names = addresses.map(addressText);
  if (files.length === 0) throw new LookError('that directory has no backups');
  if (names.length !== files.length || new Set(names).size < names.length) {
    // The addresses may be right, and a file missing.
    if (names.length > files.length) {
      const reports: SnapshotReport[] = [];
      for (const file of files) reports.push((await check(tools, file)).report);
      requireWhole(reports, allowsMixed);
    }
    const needed = countText(files.length, 'different address', 'different addresses');
    throw new UsageError(`--addr must list ${needed} with commas, one for each group`);
  }
  const groups = [];
  for (const [i, address] of addresses.entries()) {
    const dir = `${wanted.dir}/group-${i + 1}`;
    const paths = nodePaths(dir, logFilename);
    if (isAbsolutePath(logFilename ?? '')) throw new UsageError('--log-filename must be relative');
    const restoring = new Restoring(tools, {
      file: files[i] ?? '',
      dir,
      paths,
      address,
      force,
      allowsMixed,
    });
    groups.push({ dir, address, restoring, checked: await restoring.prepare() });
  }
  requireWhole(
    groups.map(({ checked }) => checked.report),
    allowsMixed,
  );
  for (const { dir, restoring, checked } of groups) {
    await restoring.write(checked);
    tools.out(`${dir}: ${countText(restoring.dataset?.keys ?? 0, 'key')}`);
    restoring.tellOfSource();
  }
  tools.out('Move each directory to its machine, and start the servers:\n');
  for (const { dir, address } of groups) tools.out(`  ${startLine(dir, address, logFilename)}`);
  tools.out(`\n${CONFIGURATION_HINT}`);
  tools.out(
    '\nThen link them. Empty servers that you add to this line become their other members:\n',
  );
  tools.out(`  balsa-admin cluster create ${names.join(' ')}`);
  return DONE;
}

function requireWhole(files: readonly SnapshotReport[], allowsMixed: boolean): void {
  const problem = setProblem(files, allowsMixed);
  if (problem !== null) throw new AdminError(`the backup is incomplete: ${problem}`);
}

async function check(tools: AdminTools, file: string): Promise<Checked> {
  const { report, stored, damages, places } = await verifyBackup(tools, file);
  const [first] = damages;
  if (first !== undefined || stored === null || report === null) {
    const more = damages.length > 1 ? ` (and ${damages.length - 1} more)` : '';
    const what = first === undefined ? file : damageText(first);
    throw new AdminError(`the backup is damaged: ${what}${more}`);
  }
  return { report, stored, places };
}

interface Checked {
  readonly report: SnapshotReport;
  readonly stored: StoredMeta;
  readonly places: readonly Place[];
}

interface Wanted {
  readonly file: string;
  readonly dir: string;
  readonly paths: NodePaths;
  readonly address: Address;
  readonly force: boolean;
  readonly allowsMixed: boolean;
}

class Restoring {
  readonly #tools: AdminTools;
  readonly #wanted: Wanted;
  readonly #clusterId: string;
  #nodeId: NodeId = asNodeId(0);
  #report: SnapshotReport | null = null;

  constructor(tools: AdminTools, wanted: Wanted) {
    this.#tools = tools;
    this.#wanted = wanted;
    this.#clusterId = randomDigits(tools.world.random, 4);
  }

  /** What the backup holds, once it is checked. */
  get dataset(): SnapshotReport['dataset'] {
    return this.#report?.dataset ?? null;
  }

  async prepare(): Promise<Checked> {
    await this.#lookAround();
    const checked = await check(this.#tools, this.#wanted.file);
    this.#report = checked.report;
    return checked;
  }

  async write({ stored, places }: Checked): Promise<void> {
    const { paths, dir, file } = this.#wanted;
    const { world } = this.#tools;
    const building = `${paths.snapshot}.restoring`;
    try {
      const made = this.#newSnapshot(stored);
      const { generation } = stored;
      const store = { files: this.#tools.look, path: file, timers: world.timers, stored, places };
      const from = new BackupStore(store);
      await copySnapshot(this.#tools, { from, generation, made, into: building });
      await finished((done) => from.close(done));
      this.#putAside();
      world.files.rename(building, paths.snapshot);
      world.files.syncDirectory(folderOf(paths.snapshot));
      await this.#makeLog(made);
    } catch (error) {
      await finished((done) => world.snapshots.destroy(building, done)).catch(() => {});
      throw new AdminError(`cannot restore into ${dir}: ${messageOf(error)}`);
    } finally {
      this.#tools.progress('');
    }
  }

  /** Refuses a folder that is in use or holds data. */
  async #lookAround(): Promise<void> {
    await refuseIfInUse(this.#tools, this.#wanted.paths);
    const { files } = this.#tools.world;
    const { paths, force } = this.#wanted;
    const there = [paths.log, paths.snapshot].filter((path) =>
      path === paths.log ? logExists(files, path) : files.exists(path),
    );
    if (there.length > 0 && !force) {
      const what = `${there.join(' and ')} ${there.length > 1 ? 'are' : 'is'} already present`;
      throw new AdminError(`${what}; --force renames existing files`);
    }
    if (!this.#tools.world.snapshots.exists(paths.snapshot)) return;
    const view = await given<StoreView | null>((done) =>
      this.#tools.view(paths.snapshot, done),
    ).catch((error: unknown) => {
      if (error instanceof Error && 'code' in error && error.code === 'LOCKED') {
        throw new AdminError(`${paths.snapshot} is in use: a server is running on these files`);
      }
      // Damage does not matter: it is only put aside.
      return null;
    });
    if (view !== null) await finished((done) => view.close(done)).catch(() => {});
  }

  /** The same data as the start of a new cluster. */
  #newSnapshot({ meta }: StoredMeta): StoredMeta {
    const { random } = this.#tools.world;
    const { host, port } = this.#wanted.address;
    const id = newNodeId(random, meta.usedIds);
    this.#nodeId = id;
    const members = [{ id, host, port, voting: true }];
    const databases = meta.keyspace.databases.length;
    return {
      generation: 1,
      meta: {
        ...meta,
        clusterId: this.#clusterId,
        configuration: {
          index: meta.index,
          configuration: { change: { kind: 'bootstrap', id }, members, databases },
        },
        usedIds: [...meta.usedIds, id],
        // Their clients were connected to the old cluster.
        waiters: [],
        outcomes: [],
      },
    };
  }

  #putAside(): void {
    const { files, clock } = this.#tools.world;
    const { log, snapshot } = this.#wanted.paths;
    const suffix = `.${clock.wall()}.bak`;
    // The log first: a snapshot without a log belongs to no node.
    for (const path of [log, snapshot]) {
      if (path === log && logExists(files, log)) moveLog(files, log, `${log}${suffix}`);
      else if (files.exists(path)) files.rename(path, `${path}${suffix}`);
      else continue;
      this.#tools.out(`${path} was renamed to ${path}${suffix}`);
    }
    files.syncDirectory(folderOf(log));
  }

  async #makeLog({ meta }: StoredMeta): Promise<void> {
    const { files, clock } = this.#tools.world;
    const { index, term, chain, clusterId } = meta;
    const path = this.#wanted.paths.log;
    const building = `${path}.restoring`;
    const log = createLog({
      files,
      path: building,
      replace: true,
      segmentsFrom: SEGMENTS_LEVEL,
      fsync: true,
      clusterId,
      nodeId: this.#nodeId,
      secret: newSecret(this.#tools.world.random),
      microseconds: () => clock.microseconds(),
      contentVersion: meta.keyspace.level ?? FIRST_LEVEL,
      base: { index, term, chain },
      hardState: { term, vote: 0 },
    });
    const source = this.dataset?.source;
    if (source !== undefined) await appendUnfollow(log, [source.attempt], meta.keyspace.clock);
    if (this.dataset?.slotMap !== undefined && !this.#wanted.allowsMixed) {
      const set = this.#report?.set?.id ?? NO_SET;
      await appendCommand(log, restoredSetArgs(clusterId, set), meta.keyspace.clock);
    }
    await finished((done) => log.close(done));
    publishLog(files, building, path);
  }

  tellOfSource(): void {
    const source = this.dataset?.source;
    if (source !== undefined) this.#tools.out(unfollowText(sourceName(source)));
  }

  /** Tells what there is now and what to do next. */
  explain(logFilename: string | undefined): void {
    const { out } = this.#tools;
    const { dir, address } = this.#wanted;
    const report = this.#report;
    if (report === null) return;
    const keys = countText(report.dataset?.keys ?? 0, 'key');
    out(`${dir} holds entry ${report.index} of cluster ${report.clusterId}: ${keys}`);
    out(`as it was at ${timeText(report.time)}, digest ${report.dataset?.digest}.`);
    this.tellOfSource();
    out(`It is node ${this.#nodeId} of the new cluster ${this.#clusterId}. Start it:`);
    sayHowToStart(this.#tools, { dir, address, logFilename });
    if (report.dataset?.slotMap === undefined) return;
    out('');
    out(
      'This is one group of a sharded cluster. Link it to the others: balsa-admin cluster create',
    );
    if (report.set !== undefined) out(`Its file is ${partText(report.set)}.`);
  }
}

/** Gives a finished log its name, which makes its folder that of a node. */
export function publishLog(files: Files, building: string, path: string): void {
  // These were about the folder's former node, and would keep the new one from serving.
  for (const mark of [`${path}.quarantined`, `${path}.copied`])
    if (files.exists(mark)) files.remove(mark);
  new DamagedFiles(files, path).archive('bak');
  if (files.exists(markPath(path))) files.remove(markPath(path));
  moveLog(files, building, path);
}

/** Where others will reach the new node. */
export function readAddress(text: string): Address {
  const address = parseReachable(text);
  if (address === null) {
    throw new UsageError(
      `--addr takes HOST:PORT, not '${text}': give an address that other nodes can reach`,
    );
  }
  return address;
}

/** A server may run on a folder without being a member of a cluster. */
export async function refuseIfInUse(
  { world, view }: AdminTools,
  { log, lock }: NodePaths,
): Promise<void> {
  if (!world.snapshots.exists(lock)) return;
  const found = await given<StoreView | null>((done) => view(lock, done)).catch(
    (error: unknown) => {
      const isLocked = error instanceof Error && 'code' in error && error.code === 'LOCKED';
      if (isLocked) throw new AdminError(`${log} is in use: a server is running on it`);
      return null;
    },
  );
  if (found !== null) await finished((done) => found.close(done));
}

/** An id that no node of the old cluster ever had. */
export function newNodeId(random: Random, used: readonly number[]): NodeId {
  for (;;) {
    const id = nodeIdFromRandom(random.uint32());
    if (!used.includes(id)) return id;
  }
}

/** Tells how to start the first node of the new cluster and join others to it. */
export function sayHowToStart(tools: AdminTools, { dir, address, logFilename }: NewNode): void {
  const { out } = tools;
  const owner = tools.otherOwner?.(dir);
  out('');
  if (owner)
    out(
      `  chown -R ${owner} ${quoteWord(toByteString(dir))}    # its owner cannot read the new files`,
    );
  out(`  ${startLine(dir, address, logFilename)}`);
  out('');
  out(CONFIGURATION_HINT);
  out('');
  out('Then start other nodes, each with an empty directory, and join them one by one:');
  out('');
  out(`  redis-cli -h <host> -p <port> RAFT.CLUSTER JOIN ${address.host}:${address.port}`);
}

export interface NewNode {
  readonly dir: string;
  readonly address: Address;
  readonly logFilename: string | undefined;
}

function startLine(dir: string, { host, port }: Address, logFilename: string | undefined): string {
  const words = ['balsa-server', '--dir', dir, '--port', `${port}`];
  // A server listens on loopback by default.
  if (!host.startsWith('127.') && host !== 'localhost' && host !== '::1')
    words.push('--bind', host);
  words.push('--raft.addr', `${host}:${port}`);
  if (logFilename !== undefined) words.push('--raft.log-filename', logFilename);
  return words.map((word) => quoteWord(toByteString(word))).join(' ');
}
