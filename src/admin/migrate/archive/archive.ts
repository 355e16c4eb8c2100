import type { Coverage, WantedScope } from '../../../commands/feed/local-replicas.ts';
import { checksumOf, finished } from '../../../redis-files/archive-check.ts';
import {
  BASE,
  blockOf,
  type Checksums,
  MANIFEST,
  MANIFEST_TEXT,
  MARK,
  markText,
  parseMark,
  WRITES,
} from '../../../redis-files/archive-format.ts';
import { InputFile, readText } from '../../../redis-files/input.ts';
import { FileProblem } from '../../../redis-files/problem.ts';
import { RdbReader } from '../../../redis-files/rdb-reader.ts';
import { type Position, SourceError } from '../../../redis-files/source-protocol.ts';
import { encodeArgs, encodeCommand } from '../../../resp/command-encoder.ts';
import { formatRanges, type SlotRange } from '../../../slots/ranges.ts';
import type { File, World } from '../../../world/world.ts';
import { AdminError } from '../../tools.ts';
import { type Change, parsePosition, positionText, type Sink } from '../feed/changes.ts';
import { baseName, listBases } from './bases.ts';
import { integrityOf } from './completeness.ts';
import { ORIGIN, type Origin, readOrigin } from './origin.ts';

const INCOMING = 'temp-base.rdb';
const NAME = 'name';
const NEW_BASE = '--new-base begins another base';
const MULTI: Buffer = encodeCommand(['MULTI']);
const EXEC: Buffer = encodeCommand(['EXEC']);

/** The base that writes are added to. */
interface Current {
  readonly path: string;
  readonly file: File;
  position: Position;
  size: number;
  /** Of the last annotation, in seconds since the epoch. */
  time: number;
  /** Redis does not tell when it wrote, so the time of arrival stands in. */
  usesOwnClock: boolean;
  checksums: Checksums;
}

/** Keeps a source's files and writes as append-only folders, which Redis and `import` load. */
export class Archive implements Sink {
  readonly wantsKeys = true;
  scope: WantedScope;
  /** Of the base that writes are added to. */
  origin: Origin | null = null;
  /** What the source has said in its last handshake. */
  #offer: (Coverage & Pick<Origin, 'members'>) | undefined;
  readonly #world: World;
  readonly #folder: string;
  readonly #tell: (text: string) => void;
  #current: Current | null = null;
  #incoming: { readonly file: File; size: number } | null = null;
  /** Selected at the end of the writes; -1: not known. */
  #db = -1;
  #syncedMark = '';

  constructor(
    world: World,
    folder: string,
    tell: (text: string) => void,
    scope: WantedScope = 'cluster',
  ) {
    this.scope = scope;
    this.#world = world;
    this.#folder = folder;
    this.#tell = tell;
  }

  get position(): Position | null {
    return this.#current?.position ?? null;
  }

  keepName(drawn: string): string {
    const stored = readText(this.#world.files, `${this.#folder}/${NAME}`);
    if (/^\w{1,64}$/.test(stored)) return stored;
    this.#replace(this.#folder, NAME, drawn);
    return drawn;
  }

  /** Goes on with the newest base, if there is one. */
  resume(): void {
    const { files } = this.#world;
    const path = listBases(files, this.#folder).at(-1)?.path;
    if (path === undefined) return;
    const remedy = `It cannot be continued: copy it again, or ${NEW_BASE}`;
    const problem = integrityOf(files, path, remedy, true)?.problem ?? null;
    if (problem !== null) throw new AdminError(`${problem}. ${remedy}`);
    const mark = parseMark(readText(files, `${path}/${MARK}`));
    const position = parsePosition(mark?.position ?? '');
    const writes = `${path}/${WRITES}`;
    const hasFiles = files.exists(writes) && files.exists(`${path}/${BASE}`);
    const file = hasFiles ? files.open(writes, { create: false }) : null;
    if (mark === null || position === null || file === null || file.size() < mark.size) {
      file?.close();
      throw new AdminError(`${path} is damaged and cannot be continued: ${NEW_BASE}`);
    }
    const { size, time, usesOwnClock } = mark;
    const checksums = mark.checksums ?? this.#checksumsOf(path, size);
    this.#current = { path, file, position, size, time, usesOwnClock, checksums };
    // A base without checksums stays as it is until its source continues it.
    this.#syncedMark = markOf(this.#current);
    this.origin = readOrigin(files, path);
    if (this.scope === 'cluster' && this.origin?.scope !== 'cluster') this.scope = 'same';
  }

  meets(coverage: Coverage | undefined, members: readonly string[]): void {
    this.#offer = coverage && { ...coverage, members };
    if (coverage?.scope === 'cluster') this.scope = 'cluster';
    // With a source on release 0.3 it keeps to one group, since the others may be upgraded much later.
    if (coverage === undefined && this.scope === 'cluster' && this.origin?.scope !== 'cluster')
      this.scope = 'same';
    if (coverage?.scope !== 'group' || this.scope === 'group') return;
    if (this.origin?.scope === 'cluster')
      throw new AdminError(
        'the source has been sharded, and cannot send all its groups, so this archive has ended. Raise all ' +
          'groups to feature level 4, or run one archive with --one-group for each',
      );
    this.#tell(
      `balsa-admin: WARNING: this archive has only one group, with the slots ${formatRanges(coverage.slots)}. ` +
        'Once all groups are at feature level 4, --new-base makes it an archive of all',
    );
  }

  continues(id: string, cursor?: string): void {
    const current = this.#current;
    if (current === null) return;
    // What a crash has left behind the mark comes again.
    current.file.truncate(current.size);
    current.position = { ...current.position, id, cursor };
    this.#noteOrigin(current);
    if (readText(this.#world.files, `${current.path}/${MANIFEST}`) === MANIFEST_TEXT) return;
    // The mark must have checksums before the manifest says so.
    this.#syncedMark = '';
    this.#mark();
    this.#replace(current.path, MANIFEST, MANIFEST_TEXT);
  }

  fileBegins(): void {
    this.#incoming?.file.close();
    const file = this.#world.files.open(`${this.#folder}/${INCOMING}`, { create: true });
    file.truncate(0);
    this.#incoming = { file, size: 0 };
  }

  fileBytes(bytes: Buffer): void {
    const incoming = this.#incoming;
    if (incoming === null) return;
    try {
      incoming.file.write([bytes], incoming.size);
    } catch (error) {
      // Half a base is of no use, and would keep the disk full.
      incoming.file.truncate(0);
      throw error;
    }
    incoming.size += bytes.length;
  }

  fileEnds(place: Omit<Position, 'db'>, surplus: number): void {
    const { files, clock } = this.#world;
    const incoming = this.#incoming;
    if (incoming === null) return;
    this.#incoming = null;
    incoming.file.truncate(incoming.size - surplus);
    incoming.file.sync();
    incoming.file.close();
    const { time: made, streamDb, isFromRedis } = this.#verified(`${this.#folder}/${INCOMING}`);
    const time = made ?? Math.floor(clock.wall() / 1000);
    const number = (listBases(files, this.#folder).at(-1)?.number ?? 0) + 1;
    const path = `${this.#folder}/${baseName(number, time)}`;
    this.sync();
    this.#current?.file.close();
    files.makeDirectory(path);
    files.rename(`${this.#folder}/${INCOMING}`, `${path}/${BASE}`);
    const file = files.open(`${path}/${WRITES}`, { create: true });
    file.truncate(0);
    const position = { ...place, db: streamDb };
    const checksums = this.#checksumsOf(path, 0);
    this.#current = { path, file, position, size: 0, time, usesOwnClock: isFromRedis, checksums };
    this.#db = -1;
    this.#syncedMark = '';
    this.#append(this.#current, [annotation(time)]);
    this.sync();
    this.origin = null;
    this.#noteOrigin(this.#current);
    this.#replace(path, MANIFEST, MANIFEST_TEXT);
    files.syncDirectory(this.#folder);
    this.#tell(`Archiving to ${path}`);
  }

  take(changes: readonly Change[]): void {
    const current = this.#current;
    if (current === null) return;
    const now = this.#world.clock.wall();
    const pieces: Buffer[] = [];
    for (const { time, effects, slots } of changes) {
      current.usesOwnClock &&= time === null;
      const seconds = Math.floor((current.usesOwnClock ? now : (time ?? 0)) / 1000);
      if (seconds > current.time) {
        current.time = seconds;
        pieces.push(annotation(seconds));
      }
      if (slots !== undefined) this.#noteOrigin(current, slots);
      if (effects.length > 1) pieces.push(MULTI);
      for (const { db, args } of effects) {
        if (db !== this.#db) pieces.push(encodeCommand(['SELECT', String(db)]));
        this.#db = db;
        pieces.push(encodeArgs(args));
      }
      if (effects.length > 1) pieces.push(EXEC);
    }
    this.#append(current, pieces);
    current.position = changes.at(-1)?.position ?? current.position;
  }

  sync(done?: () => void): void {
    this.#mark();
    done?.();
  }

  #mark(): void {
    if (this.#current === null) return;
    const { path, file } = this.#current;
    const mark = markOf(this.#current);
    if (mark === this.#syncedMark) return;
    file.sync();
    this.#replace(path, MARK, mark);
    this.#syncedMark = mark;
  }

  /** `moved`: the slots that the group has from now on. */
  #noteOrigin({ path, time }: Current, moved?: readonly SlotRange[]): void {
    if (this.#offer === undefined) return;
    const { scope, groups, members, follows } = this.#offer;
    const slots = moved ?? this.#offer.slots;
    const before = (this.origin?.history ?? []).filter((one) => one.time < time);
    const isSame = JSON.stringify(before.at(-1)?.slots) === JSON.stringify(slots);
    this.origin = {
      scope,
      groups,
      members,
      isOfStandby: follows !== undefined || this.origin?.isOfStandby,
      history: isSame ? before : [...before, { time, slots }],
    };
    this.#replace(path, ORIGIN, `${JSON.stringify(this.origin)}\n`);
  }

  #append(current: Current, pieces: readonly Buffer[]): void {
    if (pieces.length === 0) return;
    const { bytes, checksum } = blockOf(pieces, current.checksums.ofWrites);
    current.file.write([bytes], current.size);
    current.size += bytes.length;
    current.checksums = { ...current.checksums, ofWrites: checksum };
  }

  /** For a base whose writes have `size` bytes, and no blocks yet. */
  #checksumsOf(path: string, size: number): Checksums {
    const { files } = this.#world;
    const ofBase = finished(checksumOf(files, `${path}/${BASE}`));
    const ofWrites = finished(checksumOf(files, `${path}/${WRITES}`, ofBase, size));
    return { firstBlock: size, ofBase, ofWrites };
  }

  /** Reads the file to its checksum. */
  #verified(path: string): RdbReader {
    const input = new InputFile(this.#world.files, path);
    try {
      const reader = new RdbReader(input.source(), { skipsUnsupported: true, warn: () => {} });
      while (reader.next());
      return reader;
    } catch (error) {
      throw error instanceof FileProblem ? new SourceError(error.message) : error;
    } finally {
      input.close();
    }
  }

  #replace(folder: string, name: string, text: string): void {
    const { files } = this.#world;
    const file = files.open(`${folder}/temp-${name}`, { create: true });
    try {
      file.truncate(0);
      file.write([Buffer.from(text, 'latin1')], 0);
      file.sync();
    } finally {
      file.close();
    }
    files.rename(`${folder}/temp-${name}`, `${folder}/${name}`);
    files.syncDirectory(folder);
  }
}

function markOf(current: Current): string {
  return markText({ ...current, position: positionText(current.position) });
}

function annotation(seconds: number): Buffer {
  return Buffer.from(`#TS:${seconds}\r\n`, 'latin1');
}
