/** Commands that pass no value between their keys, so that each group can run a piece of them. */

import type { KeyName } from '../../../commands/cross-group/format.ts';
import { getKeys } from '../../../commands/key-positions.ts';
import {
  mergeParts,
  mergeStatistics,
  partCommand,
  statisticsCommand,
} from '../../../commands/search/merge-parts.ts';
import type { Args } from '../../../resp/args.ts';
import { isError, MapReply, NULL_ARRAY, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import { type Part, policyOf } from '../keyspace/merging.ts';
import { type Operation, type Word, wordsOf } from './work.ts';

export interface Piece {
  readonly group: string;
  readonly words: readonly Word[] | Args;
}

export interface Split {
  readonly pieces: readonly Piece[];
  /** From the replies of the pieces, none of which is an error. */
  merge(replies: readonly Reply[]): Reply;
}

const first = ([reply = null]: readonly Reply[]): Reply => reply;
const sum = (replies: readonly Reply[]): Reply =>
  replies.reduce<number>((total, reply) => total + Number(reply), 0);

/** Arguments for each key, and what the replies become. Null: one element for each key. */
const BY_KEY: ReadonlyMap<string, readonly [number, Split['merge'] | null]> = new Map([
  ['mget', [1, null]],
  ['json.mget', [1, null]],
  ['raft.version', [1, null]],
  ['mset', [2, first]],
  ['del', [1, sum]],
  ['unlink', [1, sum]],
  ['raft.index-drop-batch', [2, sum]],
  ['exists', [1, sum]],
  ['touch', [1, sum]],
]);

export function isSplittable({ command: { name } }: Operation): boolean {
  return BY_KEY.has(name) || name === 'xread';
}

export function whole({ args }: Operation, group: string): Split {
  return { pieces: [{ group, words: args }], merge: first };
}

export function splitByKey(operation: Operation, placeOf: (key: KeyName) => string): Split {
  const { command, args, keys } = operation;
  const places = keys.map(placeOf);
  const groups = [...new Set(places)];
  if (groups.length === 1) return whole(operation, groups[0] as string);
  const rule = BY_KEY.get(command.name);
  if (rule === undefined) {
    const pieces = places.map((group, i) => ({ group, words: withKeys(operation, [i]) }));
    return { pieces, merge: mergeStreams };
  }
  const [width, merge] = rule;
  const pieces = groups.map((group) => ({ group, words: wordsOf(args, 0, 1) }));
  const pieceOf = places.map((group) => groups.indexOf(group));
  for (const [i, piece] of pieceOf.entries())
    pieces[piece]?.words.push(...wordsOf(args, 1 + i * width, 1 + (i + 1) * width));
  // What follows the keys, such as the path of JSON.MGET, is for all of them.
  for (const { words } of pieces) words.push(...wordsOf(args, 1 + keys.length * width));
  const inOrder = (replies: readonly Reply[]): Reply => {
    const elements = replies.map((reply) => listIn(reply).values());
    return pieceOf.map((piece) => elements[piece]?.next().value ?? null);
  };
  return { pieces, merge: merge ?? inOrder };
}

/** A pop, XREAD or XREADGROUP for only those of its keys that have these numbers. */
export function withKeys({ command, args, keys }: Operation, numbers: readonly number[]): Word[] {
  const isStream = command.group === 'stream';
  const at = isStream ? args.count - 2 * keys.length : (getKeys(command, args)[0] as number);
  const from = (start: number): string[] => numbers.map((i) => args.string(start + i));
  const head = wordsOf(args, 0, at);
  const rest = isStream ? from(at + keys.length) : wordsOf(args, at + keys.length);
  return [
    ...(command.name.endsWith('mpop') ? head.with(-1, `${numbers.length}`) : head),
    ...from(at),
    ...rest,
  ];
}

export function mergeStreams(replies: readonly Reply[]): Reply {
  const pairs = replies.flatMap((reply) =>
    reply instanceof MapReply ? reply.pairs : (listIn(reply) as readonly [Reply, Reply][]),
  );
  return pairs.length === 0 ? NULL_ARRAY : new MapReply(pairs, true);
}

/** A command about all keys, in each of these groups. `random`: from 0 up to, but without, 1. */
export function splitByGroup(
  { command, args, statistics }: Operation,
  groups: string[],
  random: number,
): Split {
  const each = (words: readonly Word[]): Piece[] => groups.map((group) => ({ group, words }));
  if (command.usesIndex === 'contents') {
    const words = args.strings();
    if (statistics === 'wanted')
      return {
        pieces: each(statisticsCommand(words)),
        merge: (replies) => mergeStatistics(replies.map(textIn)),
      };
    return {
      pieces: each(partCommand(words, statistics)),
      merge: (replies) => mergeParts(words, replies.map(textIn), statistics),
    };
  }
  const policy = policyOf(command);
  if (policy === 'scan') {
    // A group's cursor would mean nothing to the next SCAN, so this page is the last.
    return {
      pieces: each(['scan', '0', ...wordsOf(args, 2), 'COUNT', `${2 ** 31}`]),
      merge: (pages) => ['0', pages.flatMap((page) => listIn(listIn(page)[1]))],
    };
  }
  const pieces = each(wordsOf(args));
  if (policy === null) return { pieces, merge: first };
  const partOf = (reply: Reply): Part => ({ reply, keys: 1 });
  return { pieces, merge: (replies) => policy.merge(replies.map(partOf), random) };
}

export function merged({ merge }: Split, replies: readonly Reply[]): Reply {
  return replies.find(isError) ?? merge(replies);
}
