/**
 * Predicts the names of the keys that a script will use after the one that it has missed, so that they are
 * fetched together. A wrong name costs a copy, and changes no result.
 */
import type { Args } from '../../resp/args.ts';
import { MapReply, PairsReply, ProtocolReply, type Reply, SetReply } from '../../resp/reply.ts';
import type { KeyName } from './format.ts';

/** Names that are predicted for each one of the same series that the script has already used. */
const READ_AHEAD = 32;
const MAX_PREDICTED = 50_000;
const MAX_USED = 250_000;
/** So many of a run's first replies are kept, and as many of its latest. */
const KEPT_REPLIES = 8;
/** A shorter string is not taken for a list of names. */
const MIN_LIST_CHARS = 32;
/** The most that is searched of one reply. */
const MAX_REPLY_CHARS: number = 2 * 1024 * 1024;
const MAX_NAME_CHARS = 512;
/** Parts of the missed name that are tried as its variable part. */
const MAX_CANDIDATES = 3;
/** A name or an id inside JSON, MessagePack or a separated list. */
const TOKEN = /[\w.:@/-]+/g;

/** The keys that the scripts of one run have used, and the replies that may list further ones. */
export class AccessTrace {
  readonly keys: KeyName[] = [];
  readonly #replies: Reply[] = [];

  used(name: KeyName): void {
    if (this.keys.length < MAX_USED && name.key.length <= MAX_NAME_CHARS) this.keys.push(name);
  }

  received(reply: Reply): void {
    const mayListNames =
      typeof reply === 'string' || reply instanceof Uint8Array
        ? reply.length >= MIN_LIST_CHARS && reply.length <= MAX_REPLY_CHARS
        : itemsOf(reply).length > 1;
    if (mayListNames && this.#replies.push(reply) > 2 * KEPT_REPLIES)
      this.#replies.splice(KEPT_REPLIES, 1);
  }

  /** Returns the likely successors of `missed`, the likeliest first, without those that `isGiven`. */
  predict(missed: string, commands: readonly Args[], isGiven: (key: string) => boolean): string[] {
    if (missed.length > MAX_NAME_CHARS) return [];
    const used = new Set(this.keys.map(({ key }) => key));
    let best = countedSeries(missed, used);
    // The keys and arguments of a script follow its source and their number.
    const given = commands.map((args) => args.strings().slice(3));
    for (const source of [given, ...this.#replies]) {
      const texts = textsIn(source);
      const series =
        listedSeries(missed, texts, used) ??
        listedSeries(missed, texts.join(' ').match(TOKEN) ?? [], used);
      if (series !== null && series.hits >= (best?.hits ?? 0)) best = series;
    }
    if (best === null) return [];
    return best.names
      .filter((name) => !used.has(name) && !isGiven(name))
      .slice(0, readAhead(best.hits));
  }
}

interface Series {
  readonly names: readonly string[];
  /** How many of its names the script has used before the missed one. */
  readonly hits: number;
}

function readAhead(hits: number): number {
  return Math.min(READ_AHEAD * hits, MAX_PREDICTED);
}

/** The missed name contains one of `words`, and the script has made other names of them in the same way. */
function listedSeries(missed: string, words: string[], used: ReadonlySet<string>): Series | null {
  const ids = [...new Set(words.filter(({ length }) => length > 0 && length <= MAX_NAME_CHARS))];
  const candidates = ids.filter((id) => missed.includes(id)).sort((a, b) => b.length - a.length);
  for (const id of candidates.slice(0, MAX_CANDIDATES)) {
    const at = missed.lastIndexOf(id);
    const [prefix, suffix] = [missed.slice(0, at), missed.slice(at + id.length)];
    const position = ids.indexOf(id);
    const earlier = ids.slice(Math.max(0, position - MAX_PREDICTED), position).reverse();
    const later = ids.slice(position + 1, position + 1 + MAX_PREDICTED);
    const names = later.concat(earlier).map((other) => prefix + other + suffix);
    const hits = names.filter((name) => used.has(name)).length;
    if (hits > 0) return { names, hits };
  }
  return null;
}

/** The missed name contains a number, and the script has counted up or down to it. */
function countedSeries(missed: string, used: ReadonlySet<string>): Series | null {
  for (const { 0: digits, index } of [...missed.matchAll(/\d{1,15}/g)].slice(-MAX_CANDIDATES)) {
    const width = digits.startsWith('0') ? digits.length : 0;
    const nameAt = (distance: number): string =>
      missed.slice(0, index) +
      `${Number(digits) + distance}`.padStart(width, '0') +
      missed.slice(index + digits.length);
    for (const step of [1, -1]) {
      let hits = 0;
      while (used.has(nameAt(-step * (hits + 1)))) hits++;
      // One neighbour may be chance.
      if (hits < 2) continue;
      // Nothing tells where the count ends, so it reads less far ahead than in a list.
      const length = Math.min(readAhead(hits / 4), step > 0 ? MAX_PREDICTED : Number(digits));
      return { hits, names: Array.from({ length }, (_, i) => nameAt(step * (i + 1))) };
    }
  }
  return null;
}

const NO_ITEMS: readonly Reply[] = [];

function itemsOf(reply: Reply): readonly Reply[] {
  if (typeof reply !== 'object') return NO_ITEMS;
  if (Array.isArray(reply)) return reply;
  if (reply instanceof SetReply || reply instanceof PairsReply) return reply.items;
  if (reply instanceof ProtocolReply) return itemsOf(reply.resp2);
  return reply instanceof MapReply ? reply.pairs : NO_ITEMS;
}

function textsIn(whole: Reply): string[] {
  const texts: string[] = [];
  let room = MAX_REPLY_CHARS;
  const visit = (reply: Reply): void => {
    if (typeof reply === 'string' || reply instanceof Uint8Array) {
      room -= reply.length + 1;
      if (room >= 0)
        texts.push(typeof reply === 'string' ? reply : Buffer.from(reply).latin1Slice());
    } else for (const item of itemsOf(reply)) if (room > 0) visit(item);
  };
  visit(whole);
  return texts;
}
