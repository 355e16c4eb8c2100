/**
 * A note tells a replica, or the reader of a file, of one definition. It is a search command as a JSON
 * array, in a place that servers without search pass over: a PING, or an auxiliary field of an RDB file.
 */
import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { Args } from '../../../resp/args.ts';
import { ALIAS, INDEX } from '../../../search/item-names.ts';
import { storedText } from '../../acl/stored-users.ts';
import { areTexts } from '../../cross-group/terms-check.ts';
import type { EffectWriter } from '../../feed/effect-writer.ts';

/** The name of the auxiliary fields. With a space, it also begins the message of such a PING. */
export const NOTE_NAME = 'balsa-search';
const PREFIX = `${NOTE_NAME} `;

/** `text` undefined: the item is deleted. */
export function noteOf(item: string, text: string | undefined): string {
  const isIndex = item.startsWith(INDEX);
  const name = item.slice((isIndex ? INDEX : ALIAS).length);
  if (text === undefined) return JSON.stringify([isIndex ? 'FT.DROPINDEX' : 'FT.ALIASDEL', name]);
  return JSON.stringify(
    isIndex ? ['FT.CREATE', name, ...JSON.parse(text)] : ['FT.ALIASUPDATE', name, text],
  );
}

/** Null: the note is malformed. */
export function wordsOfNote(note: string): string[] | null {
  try {
    const words: string[] = JSON.parse(note);
    return areTexts(words) && !words.some((word) => /[\u0100-\uffff]/.test(word)) ? words : null;
  } catch {
    return null;
  }
}

/** The note that a command of a stream carries, or null. */
export function noteIn(args: Args): string | null {
  if (args.count !== 2 || !args.is(0, 'PING')) return null;
  const message = args.string(1);
  return message.startsWith(PREFIX) ? message.slice(PREFIX.length) : null;
}

/** For a reader: the search command in place of the PING that carries it. */
export function withoutNote(args: Args): Args {
  const note = noteIn(args);
  const words = note === null ? null : wordsOfNote(note);
  return words === null ? args : Args.of(words);
}

/** Tells the replicas what has become of an item of the catalog. */
export function sendNote(
  out: EffectWriter,
  keyspace: Keyspace,
  item: string,
  isDeleted: boolean,
): void {
  if (keyspace.level < FOURTH_LEVEL) return;
  const text = isDeleted ? undefined : storedText(keyspace, item);
  out.command(null, ['PING', PREFIX + noteOf(item, text)]);
}
