import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import { Queue } from '../../../base/queue.ts';
import { type Ancestor, provesHistory } from '../../../commands/feed/ancestry.ts';
import { type Mark, markTextIn, type Scope } from '../../../commands/feed/marks.ts';
import { noteIn } from '../../../commands/search/replication/notes.ts';
import { Args } from '../../../resp/args.ts';
import { parseCommand } from '../../../resp/command-parser.ts';
import { rangeAt } from '../../../slots/ranges.ts';
import { extentOf, FeedGap, type Place } from './cursor.ts';

/** A command of a feed, in RESP. */
export interface Effect {
  readonly db: number;
  readonly bytes: Buffer;
  /** Set if it acts on all of its group's keys. */
  readonly scope?: Scope | undefined;
}

/** The marks that tie a block to another group's, or end the merging. */
export type Tie = Exclude<Mark, { readonly kind: 'scope' | 'rules' }>;

/** A stretch of a group's feed that begins and ends in database 0, outside of any transaction. */
export interface Block {
  /** The offset behind it. */
  readonly end: number;
  /** In ms since the epoch, accurate to the second. */
  readonly time: number;
  /** Commands that go out as they are, or the effects of one transaction. */
  readonly content: Buffer | readonly Effect[];
  readonly tie?: Tie | undefined;
  readonly changesRules?: boolean;
}

/** Parses one group's feed into blocks, and holds them until they are merged. */
export class GroupFeed {
  readonly group: string;
  /** The latest id that the group's leader has told. */
  id: string;
  /** The earlier ids that a place may still have, the oldest first. */
  readonly #formerIds: Queue<Ancestor> = new Queue();
  readonly blocks: Queue<Block> = new Queue();
  /** The ends of the blocks that were moved up. */
  readonly moved: Set<number>;
  /** Offsets: up to where it is merged, parsed and received. */
  merged: number;
  parsed: number;
  received: number;
  /** How far it was parsed when the last cut was planned. */
  planned = 0;
  /** Of what was parsed last. */
  time: number;
  /** The blocks with a tie, by its kind and id. Of a transaction's locks, the last counts. */
  readonly #tied: Map<string, Block> = new Map();
  readonly #args: Args = new Args();
  /** Whether the group serves slot 0 where it is merged, and where it is parsed. */
  #defines: boolean;
  #definesAtEnd: boolean;
  #rest: Buffer[] = [];
  /** An incomplete block is parsed again when it has doubled, so that a large one takes linear time. */
  #retriesAt = 0;

  constructor({ group, id, offset, defines, moved }: Place, time: number) {
    this.group = group;
    this.id = id;
    this.moved = new Set(moved);
    this.merged = offset;
    this.parsed = offset;
    this.received = offset;
    this.time = time;
    this.#defines = defines;
    this.#definesAtEnd = defines;
  }

  /** It has the oldest id that fits, since a group hands on no id that follows its last slots. */
  get place(): Place {
    const { group, merged: offset } = this;
    const moved = [...this.moved];
    const extent = extentOf({ offset, moved });
    const [id = this.id] = this.#formerIds.toArray().find(([, end]) => extent <= end) ?? [];
    return { group, id, offset, defines: this.#defines, moved };
  }

  /** The leader has told its id, and the offset at which the one in the request has ended. */
  heardId(id: string, end: number | undefined): void {
    if (id !== this.id && end !== undefined && provesHistory(this.id))
      this.#formerIds.push([this.id, end]);
    this.id = id;
    while ((this.#formerIds.first?.[1] ?? this.merged) < this.merged) this.#formerIds.shift();
  }

  find(kind: Tie['kind'], id: string): Block | undefined {
    return this.#tied.get(`${kind} ${id}`);
  }

  ties(): Tie[] {
    return [...this.#tied.values()].flatMap(({ tie }) => tie ?? []);
  }

  /** Removes the first block, which is merged now. */
  pass(block: Block): void {
    const { tie, end } = block;
    this.blocks.shift();
    this.moved.delete(end);
    this.merged = end;
    if (tie === undefined || tie.kind === 'slots') return;
    if ('slots' in tie) this.#defines = rangeAt(tie.slots, 0) !== undefined;
    if (this.find(tie.kind, tie.id) === block) this.#tied.delete(`${tie.kind} ${tie.id}`);
  }

  /** `isAll`: the feed ends with these bytes. `shift` is added to its times. May throw a {@link FeedGap}. */
  push(chunk: Buffer, isAll: boolean, shift: number): void {
    if (chunk.length === 0) return;
    this.#rest.push(chunk);
    this.received += chunk.length;
    if (!isAll && this.received < this.#retriesAt) return;
    const bytes = this.#rest.length === 1 ? chunk : Buffer.concat(this.#rest);
    const rest = bytes.subarray(this.#parse(bytes, shift));
    this.parsed = this.received - rest.length;
    if (isAll && rest.length > 0) throw this.#malformed();
    this.#rest = rest.length === 0 ? [] : [rest];
    this.#retriesAt = this.received + rest.length;
  }

  /** Returns where the last whole block ends. */
  #parse(bytes: Buffer, shift: number): number {
    const args = this.#args;
    let [plainFrom, start] = [0, 0];
    let [isInTransaction, isInOtherDb, isPlain] = [false, false, true];
    const endPlain = (): void => {
      const content = bytes.subarray(plainFrom, start);
      if (content.length > 0)
        this.blocks.push({ end: this.parsed + start, time: this.time, content });
    };
    const next = (at: number): number => parseCommand(bytes, at, bytes.length, args);
    for (let at = next(0); at >= 0; at = next(at)) {
      if (args.is(0, 'MULTI') || args.is(0, 'EXEC')) isInTransaction = args.is(0, 'MULTI');
      else if (args.is(0, 'SELECT') && args.count === 2) isInOtherDb = args.string(1) !== '0';
      else if (args.is(0, 'PING') || args.is(0, 'REPLCONF') || args.is(0, 'FUNCTION'))
        isPlain = false;
      if (isInTransaction || isInOtherDb) continue;
      if (!isPlain) {
        endPlain();
        this.#add(bytes.subarray(start, at), this.parsed + at, shift);
        plainFrom = at;
        isPlain = true;
      }
      start = at;
    }
    endPlain();
    return start;
  }

  /** Takes a block apart that has more than writes to keys. */
  #add(bytes: Buffer, end: number, shift: number): void {
    const args = this.#args;
    const content: Effect[] = [];
    let [db, changesRules] = [0, false];
    let tie: Tie | undefined;
    let scope: Scope | undefined;
    for (let at = 0, to = 0; at < bytes.length; at = to) {
      to = parseCommand(bytes, at, bytes.length, args);
      const mark = this.#markIn(args);
      if (mark?.kind === 'scope') scope = { slots: mark.slots, rules: mark.rules };
      else if (mark?.kind === 'rules') changesRules = true;
      else if (mark !== null) tie = mark;
      else if (args.is(0, 'SELECT')) db = Number(args.string(1));
      else if (this.#isEffect(args, shift)) {
        content.push({ db, bytes: bytes.subarray(at, to), scope });
        scope = undefined;
      }
    }
    const block = { end, time: this.time, content, tie, changesRules };
    this.blocks.push(block);
    if (tie !== undefined && 'id' in tie) this.#tied.set(`${tie.kind} ${tie.id}`, block);
    if (tie !== undefined && 'slots' in tie)
      this.#definesAtEnd = rangeAt(tie.slots, 0) !== undefined;
  }

  /** Also notes the time that a PING tells. */
  #isEffect(args: Args, shift: number): boolean {
    if (args.is(0, 'FUNCTION') || noteIn(args) !== null) return this.#definesAtEnd;
    if (!args.is(0, 'PING')) return !['MULTI', 'EXEC', 'REPLCONF'].some((name) => args.is(0, name));
    if (args.count === 2) this.time = Number(args.string(1)) + shift || this.time;
    return false;
  }

  #markIn(args: Args): Mark | null {
    const text = markTextIn(args);
    const mark = text === null ? null : readPeerJson<Mark>('feedMark', text);
    if (mark instanceof Malformed) throw this.#malformed();
    return mark;
  }

  #malformed(): FeedGap {
    return new FeedGap(`the feed of group ${this.group} is malformed after offset ${this.parsed}`);
  }
}
