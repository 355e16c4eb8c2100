import { addressText } from '../../base/address.ts';
import { messageOf } from '../../base/message-of.ts';
import { NO_TIMEOUT } from '../../client/connection.ts';
import { RDB_VERSION_VALKEY_9 } from '../../keyspace/rdb/rdb-type.ts';
import type { Routing } from '../../redis-files/pieces.ts';
import { RdbEnvelope } from '../../redis-files/rdb-writer.ts';
import type { Reply } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import type { File, Files } from '../../world/world.ts';
import { Nodes } from '../cluster/nodes.ts';
import { atStandstill } from '../cluster/standstill.ts';
import { slotFacts } from '../cluster/survey.ts';
import { addressOption, type Client, fieldsOf, listOf, textOf } from '../connection.ts';
import { LOGIN_HELP, LOGIN_OPTIONS, loginOf } from '../login.ts';
import { onlyWord, readOptions } from '../options.ts';
import { countText, sizeText } from '../sizes.ts';
import {
  type AdminCommand,
  AdminError,
  type AdminTools,
  DONE,
  folderOf,
  PARTIAL,
  UsageError,
} from '../tools.ts';
import { connectTo, type NodePlace, readLayout } from './layout.ts';
import { Meter } from './meter.ts';

const HELP = `balsa-admin export --from HOST:PORT [options] FILE

Writes the keys and functions of a running cluster to FILE, as an RDB file that Redis 7.0 or later
and Valkey load. The cluster keeps serving; later writes are not included. Only balsa reads the search
indexes in the file. Users, loaded scripts, shared settings and placement rules are left out.

  --from HOST:PORT      a node. An export from the leader has every write acknowledged so far;
                        one from a follower may lack the most recent writes
  --field-ttls FORM     if hash fields have a time to live, no file suits all servers. redis (default):
                        for Redis 7.4 or later; valkey: for Valkey 9 or later; drop: for all, and
                        the fields stay for ever
  --keep-producers      also write the ids and limits of XADD IDMP, which are otherwise left out.
                        Only balsa and Redis 8.8 or later load that file
  --force               overwrite FILE if it exists
${LOGIN_HELP}

The file is written to FILE.partial and renamed once it is complete and synced.
`;

const FORMS: readonly string[] = ['redis', 'valkey', 'drop'];
/** One long sync at the end would hold up the log of a node on the same disk. */
const SYNC_BYTES: number = 4 * 1024 * 1024;
/** Replies of one group between two reminders to the others. */
const REMINDER_CHUNKS = 16;

/** A group whose export has begun. */
interface Source {
  readonly connection: Client;
  readonly facts: ReadonlyMap<string, Reply>;
}

export const exportCommand: AdminCommand = {
  name: 'export',
  help: HELP,
  run: async (args, tools) => {
    const options = readOptions(args, {
      values: ['from', 'field-ttls', ...LOGIN_OPTIONS],
      flags: ['force', 'keep-producers', 'tls'],
    });
    const path = onlyWord(options, 'file');
    const from = addressOption(options, 'from');
    const form = formOf(options.values);
    if (tools.world.files.exists(path) && !options.values.has('force')) {
      throw new AdminError(`${path} already exists; --force overwrites it`);
    }
    const login = loginOf(tools, options);
    const meter = new Meter(tools);
    const { groups, routing, unlisted } = await readLayout(login, from);
    if (groups.length === 0) throw new AdminError('no group of the cluster holds any slots yet');
    const connections: Client[] = [];
    try {
      for (const [first] of groups) connections.push(await connectTo(login, first as NodePlace));
      tools.progress('waiting for a snapshot');
      const sources = await beginAll(new Nodes(tools, options), groups, (i) =>
        begin(connections[i] as Client, form),
      );
      checkSlots(sources, routing);
      const job = { path, sources, meter, form };
      const status = report(tools, job, await write(tools, job));
      if (unlisted === undefined) return status;
      meter.warn(
        `the file lacks the keys of group ${unlisted}, for which ${addressText(from)} has no address. ` +
          'To export all keys, link the groups with CLUSTER MEET',
      );
      return PARTIAL;
    } finally {
      for (const connection of connections) connection.close();
    }
  },
};

function formOf(values: ReadonlyMap<string, string>): string {
  const form = values.get('field-ttls') ?? 'redis';
  if (!FORMS.includes(form))
    throw new UsageError(`--field-ttls takes ${FORMS.join(', ')}, not '${form}'`);
  if (!values.has('keep-producers')) return form;
  if (form === 'redis') return 'whole';
  throw new UsageError(`--keep-producers writes a file for Redis 8.8: omit --field-ttls ${form}`);
}

/** With several groups, the file must hold no half of a transaction. */
async function beginAll(
  nodes: Nodes,
  groups: readonly (readonly NodePlace[])[],
  beginOne: (index: number) => Promise<Source>,
): Promise<Source[]> {
  const leaders = groups.map(([first]) => addressText((first as NodePlace).address));
  const take = (begun?: (leader: string, index: number) => Promise<void>): Promise<Source[]> =>
    Promise.all(
      leaders.map(async (leader, i) => {
        const source = await beginOne(i);
        await begun?.(leader, Number(source.facts.get('index')));
        return source;
      }),
    );
  try {
    if (leaders.length === 1 || !(await maySurvey(nodes, leaders[0] as string)))
      return await take();
    const { result, misfit } = await atStandstill(nodes, { leaders, isSharded: true }, take);
    if (misfit !== null) throw new AdminError(`${misfit}: repeat the export`);
    return result;
  } finally {
    await nodes.close();
  }
}

/** A user may have the permission to export, and no other. */
async function maySurvey(nodes: Nodes, address: string): Promise<boolean> {
  try {
    await slotFacts(nodes, address);
    return true;
  } catch (error) {
    if (!/NOPERM/.test(messageOf(error))) throw error;
    nodes.tools.error(
      'balsa-admin: WARNING: without +raft.slots, the export may hold half of a transaction across groups',
    );
    return false;
  }
}

async function begin(connection: Client, form: string): Promise<Source> {
  // No timeout: a checkpoint takes as long as it takes, and TCP notices a dead node.
  return {
    connection,
    facts: fieldsOf(await connection.ask(['RAFT.EXPORT', 'BEGIN', form], NO_TIMEOUT)),
  };
}

/** Groups take their snapshots at different moments, so a slot that moves may be in two, or in none. */
function checkSlots(sources: readonly Source[], { holders }: Routing): void {
  const copies = new Uint16Array(SLOTS);
  for (const [first, last] of sources.flatMap(({ facts }) =>
    listOf(facts.get('slots')).map(listOf),
  )) {
    for (let slot = Number(first); slot <= Number(last); slot++)
      copies[slot] = (copies[slot] ?? 0) + 1;
  }
  const slot = copies.findIndex((count, i) => count > 1 || (count === 0 && holders?.[i] !== -1));
  if (slot >= 0) throw new AdminError(`slot ${slot} was being moved: export when that has ended`);
}

interface Written {
  readonly bytes: number;
  readonly keys: number;
}

interface Job {
  readonly form: string;
  readonly path: string;
  readonly sources: readonly Source[];
  readonly meter: Meter;
}

function numbers({ sources }: Job, name: string): number[] {
  return sources.map(({ facts }) => Number(facts.get(name)));
}

function indexesOf({ sources }: Job): string[] | undefined {
  const notes = sources[0]?.facts.get('indexes');
  return Array.isArray(notes) ? notes.map(textOf) : undefined;
}

function reportLeftOut(tools: AdminTools, job: Job): void {
  const counts = job.sources[0]?.facts.get('left_out');
  // Releases up to 0.3 do not count them.
  const kinds =
    counts === undefined
      ? [
          'users, loaded scripts, shared settings, search indexes and placement rules, if there are any',
        ]
      : Array.from(fieldsOf(counts), ([kind, count]) => `${kind} (${count})`);
  if (kinds.length > 0)
    tools.error(`balsa-admin: note: the file leaves out ${kinds.join(', ')}. A backup has them`);
  if ((indexesOf(job)?.length ?? 0) > 0)
    tools.error(
      'balsa-admin: note: only balsa reads the search indexes in the file. In Redis or Valkey, create them again',
    );
}

async function write({ world }: AdminTools, job: Job): Promise<Written> {
  const { path, sources, meter } = job;
  const output = new Output(world.files, path);
  try {
    const envelope = new RdbEnvelope();
    const libraries = listOf(sources[0]?.facts.get('libraries')).map(textOf);
    const version = Math.max(...numbers(job, 'version'));
    const time = Math.min(...numbers(job, 'time'));
    output.add(envelope.head({ version, time, libraries, indexes: indexesOf(job) }));
    const keys = await copy(sources, (records) => {
      output.add(envelope.body(records));
      meter.show(() => `${sizeText(output.bytes)} written`);
    });
    output.add(envelope.end());
    output.finish();
    return { bytes: output.bytes, keys };
  } catch (error) {
    output.abort();
    throw error;
  }
}

/** Returns the number of keys. Groups that wait are reminded, or their nodes would end the export. */
async function copy(sources: readonly Source[], take: (records: Buffer) => void): Promise<number> {
  let keys = 0;
  for (const [i, { connection }] of sources.entries()) {
    let asked = connection.call(['RAFT.EXPORT', 'NEXT']);
    for (let count = 0; ; count++) {
      const reply = connection.believe(await asked);
      if (typeof reply === 'number') {
        keys += reply;
        break;
      }
      asked = connection.call(['RAFT.EXPORT', 'NEXT']);
      take(Buffer.from(textOf(reply), 'latin1'));
      if (count % REMINDER_CHUNKS !== 0) continue;
      for (const later of sources.slice(i + 1)) await later.connection.ask(['RAFT.EXPORT', 'KEEP']);
    }
  }
  return keys;
}

function report(tools: AdminTools, job: Job, { bytes, keys }: Written): number {
  const { path, sources, meter } = job;
  const version = Math.max(...numbers(job, 'version'));
  meter.finish(
    `${path}: ${countText(keys, 'key')}, RDB version ${version}, ${sizeText(bytes)}, ${meter.elapsed}`,
  );
  reportLeftOut(tools, job);
  const any = (name: string, value: string): Source | undefined =>
    sources.find(({ facts }) => facts.get(name) === value);
  if (job.form !== 'whole' && any('field_deadlines', 'yes') !== undefined) {
    const reader = version === RDB_VERSION_VALKEY_9 ? 'Valkey 9' : 'Redis 7.4';
    const effect =
      job.form === 'drop' ? 'the file lacks them' : `only ${reader} or later loads the file`;
    tools.error(
      `balsa-admin: note: hash fields have times to live, and ${effect}; see --field-ttls`,
    );
  }
  const lost = any('has_leader', 'no')?.connection.name;
  if (lost !== undefined) {
    meter.warn(`${lost} has no leader, so the file has only what it knew to be committed`);
    return PARTIAL;
  }
  const behind = any('complete', 'no')?.connection.name;
  // A node that lags shows no transaction under way, although the other groups have their parts of some.
  if (behind !== undefined && sources.length > 1) {
    meter.warn(
      `${behind} no longer leads its group, so the file may hold half of a transaction. Repeat the export`,
    );
    return PARTIAL;
  }
  if (behind !== undefined) {
    tools.error(`balsa-admin: note: ${behind} does not lead, so the latest writes may be missing`);
  }
  return DONE;
}

/** A file that gets its name once it is complete. */
class Output {
  bytes = 0;
  #synced = 0;
  readonly #files: Files;
  readonly #path: string;
  readonly #partial: string;
  readonly #file: File;

  constructor(files: Files, path: string) {
    this.#files = files;
    this.#path = path;
    this.#partial = `${path}.partial`;
    this.#file = this.#attempt(() => {
      if (files.exists(this.#partial)) files.remove(this.#partial);
      return files.open(this.#partial, { create: true });
    });
  }

  add(bytes: Buffer): void {
    this.#attempt(() => this.#file.write([bytes], this.bytes));
    this.bytes += bytes.length;
    if (this.bytes - this.#synced < SYNC_BYTES) return;
    this.#attempt(() => this.#file.sync());
    this.#synced = this.bytes;
  }

  finish(): void {
    this.#attempt(() => {
      this.#file.sync();
      this.#files.rename(this.#partial, this.#path);
      this.#files.syncDirectory(folderOf(this.#path));
    });
    this.#file.close();
  }

  abort(): void {
    this.#file.close();
    if (this.#files.exists(this.#partial)) this.#files.remove(this.#partial);
  }

  #attempt<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw new AdminError(`${this.#path} cannot be written: ${messageOf(error)}`);
    }
  }
}
