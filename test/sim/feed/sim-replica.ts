import { FOURTH_LEVEL } from '../../../src/base/feature-level.ts';
import { asUnixMs } from '../../../src/base/ids.ts';
import {
  readSourceItem,
  runSourceItems,
  type SourceItem,
} from '../../../src/commands/follow/source-stream.ts';
import { LIBRARY } from '../../../src/commands/scripting/libraries.ts';
import { INDEX, SEARCH_ITEM } from '../../../src/commands/search/catalog.ts';
import { feedValue, Mixer } from '../../../src/keyspace/digest.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Stream } from '../../../src/keyspace/stream/stream.ts';
import { typeName, type Value } from '../../../src/keyspace/value.ts';
import { Args } from '../../../src/resp/args.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { parseCommand } from '../../../src/resp/command-parser.ts';
import { isError } from '../../../src/resp/reply.ts';
import { withInitialScan } from '../../../src/search/alter.ts';
import type { Address, Socket, World } from '../../../src/world/world.ts';
import { type Command, Dataset, imported } from '../../redis-files/fixture.ts';
import type { SimCluster } from '../sim-cluster.ts';

const RETRY_MS = 100;
const ACK_MS = 1000;
const CAPABLE: readonly Command[] = [['REPLCONF', 'capa', 'balsa']];
let replicas = 0;

/** A replica as Redis is one: it deletes nothing by itself, and tries its addresses in turn. */
export class SimReplica {
  data: Dataset = new Dataset();
  id = '?';
  offset = -2;
  readonly syncs = { full: 0, partial: 0 };
  readonly refusals: string[] = [];
  /** The commands of its stream. */
  readonly commands: string[][] = [];
  addresses: readonly Address[];
  isAcknowledging = true;
  socket: Socket | null = null;
  readonly #world: World;
  readonly #greeting: readonly Command[];
  #phase: 'greeting' | 'file' | 'stream' = 'greeting';
  #unread: Buffer = Buffer.alloc(0);
  #tries = 0;

  constructor(
    { simulation }: Pick<SimCluster, 'simulation'>,
    addresses: readonly Address[],
    greeting = CAPABLE,
    machine = simulation.machine(`replica${++replicas}`),
  ) {
    this.addresses = addresses;
    this.#greeting = greeting;
    this.#world = machine.world;
    this.#connect();
    this.#acknowledgeRegularly();
  }

  get keyspace(): Keyspace {
    return this.data.scratch.keyspace;
  }

  get isOnline(): boolean {
    return this.#phase === 'stream';
  }

  /** Leaves, and connects again only to these. */
  moveTo(addresses: readonly Address[]): void {
    this.addresses = addresses;
    this.#lost();
  }

  #connect(): void {
    const address = this.addresses[this.#tries++ % this.addresses.length];
    if (this.socket !== null || address === undefined) return;
    const socket: Socket = this.#world.network.connect(address, {
      connected: () => {
        for (const words of this.#greeting) this.#send(words);
        this.#send(['REPLCONF', 'listening-port', '6380', 'capa', 'eof', 'capa', 'psync2']);
        this.#send(['PSYNC', this.id, `${this.offset + 1}`]);
      },
      data: (chunk) => {
        if (this.socket !== socket) return;
        this.#unread = Buffer.concat([this.#unread, chunk]);
        while (this.socket === socket && this.#step());
      },
      closed: () => {
        if (this.socket === socket) this.#lost();
      },
    });
    socket.setKeepAlive(5);
    this.socket = socket;
  }

  #lost(): void {
    const { socket } = this;
    this.socket = null;
    socket?.destroy();
    if (this.#phase === 'file') this.id = '?';
    this.#phase = 'greeting';
    this.#unread = Buffer.alloc(0);
    this.#world.timers.after(RETRY_MS, () => this.#connect());
  }

  #send(words: Command): void {
    this.socket?.write(encodeCommand(words));
  }

  #acknowledge(): void {
    if (this.isOnline && this.isAcknowledging) this.#send(['REPLCONF', 'ACK', `${this.offset}`]);
  }

  #acknowledgeRegularly(): void {
    this.#acknowledge();
    this.#world.timers.after(ACK_MS, () => this.#acknowledgeRegularly());
  }

  /** Returns whether it has used some bytes. */
  #step(): boolean {
    if (this.#phase === 'stream') return this.#apply();
    const end = this.#unread.indexOf('\n');
    if (end < 0) return false;
    const line = this.#unread.latin1Slice(0, end).trim();
    if (this.#phase === 'file') return this.#load(line.slice('$EOF:'.length), end + 1);
    this.#unread = this.#unread.subarray(end + 1);
    const [word, id = '', offset] = line.split(' ');
    if (word === '+CONTINUE') {
      this.id = id;
      this.syncs.partial++;
      this.#phase = 'stream';
    } else if (word === '+FULLRESYNC') {
      Object.assign(this, { id, offset: Number(offset) });
      this.#phase = 'file';
    } else if (line.startsWith('-')) {
      this.refusals.push(line);
      this.#lost();
    }
    return true;
  }

  #load(mark: string, start: number): boolean {
    const end = this.#unread.indexOf(mark, start);
    if (end < 0) return false;
    if (end + mark.length < this.#unread.length) throw new Error('bytes follow the mark at once');
    // A replica also loads the keys that have expired by its own clock.
    this.data = imported(this.#unread.subarray(start, end), { now: 1 }).data;
    this.keyspace.isFollowing = true;
    this.#unread = Buffer.alloc(0);
    this.syncs.full++;
    this.#phase = 'stream';
    this.#acknowledge();
    return true;
  }

  /** Applies the next command or transaction, with the SELECTs around it. */
  #apply(): boolean {
    const { scratch } = this.data;
    const items: SourceItem[] = [];
    const commands: string[][] = [];
    let [at, db, isOpen] = [0, '0', false];
    do {
      const args = new Args();
      at = parseCommand(this.#unread, at, this.#unread.length, args);
      if (at < 0) return false;
      const item = readSourceItem(scratch.table, args);
      if (isError(item)) throw new Error(`${args.strings().join(' ')}: ${item.text}`);
      if (item.kind === 'select') db = args.string(1);
      if (item.kind === 'multi' || item.kind === 'exec') isOpen = item.kind === 'multi';
      items.push(item);
      commands.push(args.strings());
    } while (isOpen || db !== '0');
    // Later than any clock of its source, because XCLAIM replaces a time in the future with its own.
    scratch.begin(0, asUnixMs(Math.ceil(this.#world.clock.wall()) + 365 * 86_400_000));
    const outcome = this.keyspace.asSource(() => runSourceItems(scratch, items, 0));
    if (outcome !== 0) throw new Error(`${JSON.stringify(commands)}: ${outcome}`);
    for (const words of commands) this.commands.push(words);
    this.offset += at;
    this.#unread = this.#unread.subarray(at);
    if (commands[0]?.[1] === 'GETACK') this.#acknowledge();
    return true;
  }
}

/** All that a replica must have, by key, including what is due but not deleted. */
export function contentOf(keyspace: Keyspace): Record<string, string> {
  const content: Record<string, string> = {};
  keyspace.asSource(() => {
    for (const db of keyspace.databases()) {
      db.forEach((key, value, deadline) => {
        if (!db.isForeign(key)) content[`${db.index} ${key}`] = `${describe(value)} ${deadline}`;
      });
    }
    keyspace.programs.forEach((key, value) => {
      const isDefinition = key.startsWith(SEARCH_ITEM) && keyspace.level >= FOURTH_LEVEL;
      // As in Redis, an index that comes with a file has scanned all keys.
      const kept =
        key.startsWith(INDEX) && typeof value === 'string' ? withInitialScan(value) : value;
      if (isDefinition || key.startsWith(LIBRARY)) content[key] = describe(kept);
    });
  });
  return content;
}

function describe(value: Value): string {
  if (value instanceof Stream) return describeStream(value);
  const mixer = new Mixer();
  mixer.reset();
  feedValue(mixer, value);
  return `${typeName(value)} ${mixer.lane(0)}`;
}

/** Without where its nodes end and when consumers were seen, which Redis does not replicate either. */
function describeStream(stream: Stream): string {
  const parts: unknown[] = [stream.lastId, stream.maxDeletedId, stream.entriesAdded];
  const add = (part: unknown): void => void parts.push(part);
  stream.producers?.feed({ text: add, bytes: add, number: add });
  stream.entries.walk((entry) => parts.push(entry.id, entry.fields().map(String)) > 0);
  for (const group of stream.groups) {
    parts.push(group.name, group.lastId, group.entriesRead, ...group.consumers.map((c) => c.name));
    group.forEachPending(
      (id, { consumer, time, count }) => parts.push(id, consumer.name, time, count) > 0,
    );
  }
  return JSON.stringify(parts, (_, part) => (typeof part === 'bigint' ? String(part) : part));
}

/** Runs until the replica has the whole feed of the leader, which is returned. */
export function catchUp(cluster: SimCluster, replica: SimReplica): Keyspace {
  const source = (): Keyspace | undefined => cluster.leader()?.server?.node.replica?.keyspace;
  cluster.until('the replica has caught up', () => {
    const leader = cluster.leader()?.server?.node.replica;
    const feed = source()?.feed;
    if (leader?.servesReads !== true || leader.applied < leader.raft.last) return false;
    if (leader.keyspace.hasDue(leader.keyspace.clock)) return false;
    return replica.isOnline && feed?.id === replica.id && feed.offset === replica.offset;
  });
  return source() as Keyspace;
}
