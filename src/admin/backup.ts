import { addressText, parseAddress } from '../base/address.ts';
import { messageOf } from '../base/message-of.ts';
import { UNWRITABLE_TEXT } from '../base/protocol-texts.ts';
import { NO_TIMEOUT } from '../client/connection.ts';
import type { SetPart } from '../replica/snapshot/store/meta.ts';
import { splitEntries } from '../replica/snapshot/transfer/frames.ts';
import { isError, type Reply } from '../resp/reply.ts';
import { SLOTS } from '../slots/key-slot.ts';
import type { SlotState } from '../slots/state.ts';
import { type BackupHead, decodeMeta } from './backup-format.ts';
import { proveBackup } from './backup-proof.ts';
import { BackupWriter } from './backup-writer.ts';
import { backUpAll } from './cluster/backup-all.ts';
import { Nodes } from './cluster/nodes.ts';
import { addressOption, Client, fieldsOf } from './connection.ts';
import { LOGIN_HELP, LOGIN_OPTIONS, type Login, nodeLoginOf } from './login.ts';
import { type Options, onlyWord, readOptions } from './options.ts';
import { countText, sizeText } from './sizes.ts';
import { SnapshotCheck } from './snapshot-check.ts';
import { type AdminCommand, AdminError, type AdminTools, DONE, PARTIAL } from './tools.ts';

const HELP = `balsa-admin backup --from HOST:PORT [options] FILE
balsa-admin backup --all --from HOST:PORT [options] DIR

Saves a snapshot of a running node to FILE. The node keeps serving; later writes are not included.
A sharded cluster needs --all, which saves the leader of each group to a file in DIR.

  --from HOST:PORT      the node. A backup from the leader has every write acknowledged so far;
                        one from a follower may lack the most recent writes
  --force               overwrite FILE or DIR if it exists
  --all                 save all groups, so that every slot is in exactly one of the files
${LOGIN_HELP}

The backup is written to FILE.partial and renamed once it is synced and has passed a trial load.
On failure the partial file is removed.
`;

/** Requests sent ahead while a reply is being written. */
const ASKED_AHEAD = 2;
const TELL_MS = 200;

export const backup: AdminCommand = {
  name: 'backup',
  help: HELP,
  run: async (args, tools) => {
    const options = readOptions(args, {
      values: ['from', ...LOGIN_OPTIONS],
      flags: ['force', 'tls', 'all'],
    });
    const path = onlyWord(options, 'file');
    const from = addressText(addressOption(options, 'from'));
    if (options.values.has('all')) return saveAll(tools, options, { from, path });
    if (tools.world.files.exists(path) && !options.values.has('force')) {
      throw new AdminError(`${path} already exists; --force overwrites it`);
    }
    return new BackupRun(tools, { path, from }).run(nodeLoginOf(tools, options));
  },
};

async function saveAll(
  tools: AdminTools,
  options: Options,
  { from, path }: { readonly from: string; readonly path: string },
): Promise<number> {
  const nodes = new Nodes(tools, options);
  const wanted = { from, path: path.replace(/(.)\/+$/, '$1'), force: options.values.has('force') };
  try {
    return await backUpAll(nodes, wanted, (quiet, job) =>
      new BackupRun(quiet, job).run(nodes.login),
    );
  } finally {
    nodes.close();
  }
}

interface Job {
  readonly path: string;
  readonly from: string;
  /** For one of all groups: called when the snapshot is taken. */
  readonly begun?: (index: number) => Promise<void>;
  /** The same with the slot map in the file, once that has been loaded. */
  readonly loaded?: (map: SlotState | null) => void;
  readonly set?: SetPart;
}

class BackupRun {
  readonly #begun: Job['begun'];
  readonly #loaded: Job['loaded'];
  readonly #set: Job['set'];
  readonly #tools: AdminTools;
  readonly #path: string;
  /** The node's name in errors. */
  readonly #from: string;
  readonly #startedAt: number;
  #toldAt = 0;

  constructor(tools: AdminTools, { path, from, begun, loaded, set }: Job) {
    this.#set = set;
    this.#loaded = loaded;
    this.#begun = begun;
    this.#tools = tools;
    this.#path = path;
    this.#from = from;
    this.#startedAt = tools.world.clock.monotonic();
  }

  async run(login: Login): Promise<number> {
    const { host = '', port = 0 } = parseAddress(this.#from) ?? {};
    const client = await Client.open(login, { host, port });
    try {
      return await this.#take(client);
    } finally {
      this.#tools.progress('');
      client.close();
    }
  }

  async #take(client: Client): Promise<number> {
    this.#tools.progress(`waiting for ${this.#from} to take a snapshot`);
    // No timeout: a checkpoint takes as long as it takes, and TCP notices a dead node.
    const facts = factsOf(await client.call(['RAFT.BACKUP', 'BEGIN'], NO_TIMEOUT), client);
    await this.#begun?.(facts.head.stored.meta.index);
    const writer = this.#open(facts.head);
    try {
      await this.#copy(client, facts.head, writer);
      const map = await proveBackup(this.#tools, writer.seal(), this.#from);
      this.#loaded?.(map);
      writer.finish();
    } catch (error) {
      writer.abort();
      if (error instanceof AdminError) throw error;
      throw new AdminError(`${this.#path} ${UNWRITABLE_TEXT}: ${messageOf(error)}`);
    }
    await client.call(['RAFT.BACKUP', 'END']).catch(() => {});
    this.#sayDone(facts, writer.bytes);
    if (this.#begun !== undefined) return facts.isComplete ? DONE : PARTIAL;
    if (facts.slots === SLOTS) return facts.isComplete || facts.hasLeader ? DONE : PARTIAL;
    this.#tools.error(
      `balsa-admin: WARNING: ${this.#from} is in a sharded cluster, and this backup has only ` +
        `${facts.slots} of ${SLOTS} slots. Use backup --all`,
    );
    return PARTIAL;
  }

  #open({ nodeId, stored }: BackupHead): BackupWriter {
    const head = { nodeId, stored: { ...stored, set: this.#set } };
    try {
      return new BackupWriter(this.#tools.world.files, this.#path, head);
    } catch (error) {
      throw new AdminError(`${this.#path} ${UNWRITABLE_TEXT}: ${messageOf(error)}`);
    }
  }

  async #copy(client: Client, { stored }: BackupHead, writer: BackupWriter): Promise<void> {
    const check = new SnapshotCheck(stored.meta);
    const ask = (): Promise<Reply> => client.call(['RAFT.BACKUP', 'NEXT']);
    const asked = Array.from({ length: ASKED_AHEAD }, ask);
    for (;;) {
      const reply = client.believe(await (asked.shift() ?? ask()));
      if (reply === null) break;
      asked.push(ask());
      const portion = typeof reply === 'string' ? Buffer.from(reply, 'latin1') : null;
      const entries = portion === null ? null : splitEntries(portion);
      if (portion === null || entries === null || entries.length === 0) {
        throw new AdminError(`${this.#from} sent an invalid backup chunk`);
      }
      for (const entry of entries) this.#believe(check.add(entry));
      writer.add(entries.length, portion);
      this.#tell(check.bytes, stored.meta.facts.totals.bytes);
    }
    this.#believe(check.finish());
  }

  #believe(problem: unknown): void {
    if (typeof problem !== 'string') return;
    throw new AdminError(`invalid backup data from ${this.#from}: ${problem}`);
  }

  #tell(bytes: number, total: number): void {
    const now = this.#tools.world.clock.monotonic();
    if (now - this.#toldAt < TELL_MS) return;
    this.#toldAt = now;
    const percent = Math.min(100, Math.floor((bytes * 100) / Math.max(1, total)));
    const rate = sizeText((bytes * 1000) / Math.max(1, now - this.#startedAt));
    this.#tools.progress(`${sizeText(bytes)} of ${sizeText(total)} (${percent}%), ${rate}/s`);
  }

  #sayDone({ head, isComplete, hasLeader, role, left }: Facts, bytes: number): void {
    const { index, keyspace } = head.stored.meta;
    const keys = keyspace.databases.reduce((sum, database) => sum + database.keys, 0);
    const seconds = (this.#tools.world.clock.monotonic() - this.#startedAt) / 1000;
    this.#tools.progress('');
    this.#tools.out(
      `${this.#path}: entry ${index}, ${countText(keys, 'key')}, ${sizeText(bytes)}, ` +
        `${seconds.toFixed(2)} s`,
    );
    if (!isComplete && !hasLeader) {
      this.#tools.error(
        `balsa-admin: WARNING: ${this.#from} has no leader, so this backup has only what it knew to be ` +
          `committed: ${countText(left, 'entry', 'entries')} of its log ${left === 1 ? 'is' : 'are'} ` +
          'not in it. If the other nodes are lost for good, see balsa-admin recover --help',
      );
    } else if (!isComplete) {
      this.#tools.error(
        `balsa-admin: note: ${this.#from} (${role}) could not confirm that it is up to date; the ` +
          'latest writes may be missing',
      );
    }
  }
}

interface Facts {
  readonly head: BackupHead;
  readonly role: string;
  /** The backup certainly includes everything acknowledged before it. */
  readonly isComplete: boolean;
  /** The node led, or was in contact with the leader. */
  readonly hasLeader: boolean;
  /** Entries in the node's log after those in the backup. */
  readonly left: number;
  /** How many slots its group serves. */
  readonly slots: number;
}

/** Reads the reply to BEGIN. Throws errors that a user can act on. */
function factsOf(reply: Reply, client: Client): Facts {
  const from = client.name;
  const text = isError(reply) ? reply.text : '';
  if (text.startsWith('NOCLUSTER'))
    throw new AdminError(`${from} belongs to no cluster, so there is nothing to back up (${text})`);
  if (text.startsWith('ERR unknown command'))
    throw new AdminError(`${from} does not support RAFT.BACKUP: check that it is a balsa node`);
  const facts = fieldsOf(client.believe(reply));
  const meta = facts.get('meta');
  const nodeId = facts.get('node_id');
  if (typeof meta !== 'string' || typeof nodeId !== 'number') {
    throw new AdminError(`${from} sent an unexpected reply to RAFT.BACKUP`);
  }
  try {
    const stored = decodeMeta(Buffer.from(meta, 'latin1'));
    const isComplete = facts.get('complete') === 'yes';
    return {
      head: { nodeId, stored },
      role: String(facts.get('role')),
      isComplete,
      hasLeader: facts.get('has_leader') !== 'no',
      left: Number(facts.get('entries_left') ?? 0),
      slots: Number(facts.get('group_slots') ?? SLOTS),
    };
  } catch (error) {
    throw new AdminError(`invalid backup data from ${from}: ${messageOf(error)}`);
  }
}
