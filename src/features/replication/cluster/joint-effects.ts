/** Puts the blocks of several groups together, as one server with all keys would have written them. */
import type { Definitions, MoveMark } from '../../../commands/feed/marks.ts';
import { flushSlots } from '../../../commands/follow/flush-slots.ts';
import { LIBRARY } from '../../../commands/scripting/libraries.ts';
import { NOTE_NAME, noteOf } from '../../../commands/search/replication/notes.ts';
import { Args } from '../../../resp/args.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { parseCommand } from '../../../resp/command-parser.ts';
import { SLOTS } from '../../../slots/key-slot.ts';
import { countSlots, normalized } from '../../../slots/ranges.ts';
import { FeedGap } from './cursor.ts';
import type { Block, Effect } from './group-feed.ts';

const MULTI: Buffer = encodeCommand(['MULTI']);
const EXEC: Buffer = encodeCommand(['EXEC']);
const parsed: Args = new Args();

/** The result is valid until the next call. */
function wordsOf({ bytes }: Effect): Args {
  parseCommand(bytes, 0, bytes.length, parsed);
  return parsed;
}

function effectsOf({ content }: Block): readonly Effect[] {
  return Buffer.isBuffer(content) ? [] : content;
}

/** Appends the effects as one transaction, which begins and ends in database 0. */
export function writeTransaction(effects: readonly Effect[], out: Buffer[]): void {
  let selected = 0;
  const select = (db: number): void => {
    if (db !== selected) out.push(encodeCommand(['SELECT', String(db)]));
    selected = db;
  };
  if (effects.length > 1) out.push(MULTI);
  for (const { db, bytes } of effects) {
    select(db);
    out.push(bytes);
  }
  select(0);
  if (effects.length > 1) out.push(EXEC);
}

/** The parts of one transaction, or a block that stands alone. Throws a {@link FeedGap}. */
export function jointEffects(blocks: readonly Block[]): readonly Effect[] {
  const parts = blocks.map(effectsOf);
  const all = parts.flat();
  if (blocks.some(({ changesRules }) => changesRules)) {
    // A key that changes its group is deleted in one and stored in another.
    const deletes = (effect: Effect): boolean => wordsOf(effect).is(0, 'DEL');
    return all.filter(deletes).concat(all.filter((effect) => !deletes(effect)));
  }
  if (!all.some(({ scope }) => scope)) return all;
  return actTogether(parts) ? interleaved(parts) : all.map(confined);
}

/** Whether the parts have all slots, and flush and swap in the same way. */
function actTogether(parts: readonly (readonly Effect[])[]): boolean {
  const scoped = parts.map((part) => part.filter(({ scope }) => scope));
  const texts = scoped.map((part) => part.map(({ db, bytes }) => db + bytes.latin1Slice()).join());
  const slots = normalized(scoped.flatMap(([first]) => first?.scope?.slots ?? []));
  return new Set(texts).size === 1 && countSlots(slots) === SLOTS;
}

/** Each flush or swap comes once, after all that any part has written before it. */
function interleaved(parts: readonly (readonly Effect[])[]): Effect[] {
  const stages: Effect[][] = [[]];
  for (const part of parts) {
    let stage = 0;
    for (const effect of part) {
      if (effect.scope === undefined) stages[stage]?.push(effect);
      else stages[++stage] ??= [effect];
    }
  }
  return stages.flat();
}

function confined(effect: Effect): Effect {
  const { db, scope } = effect;
  if (scope === undefined) return effect;
  const name = wordsOf(effect).string(0).toUpperCase();
  if (name === 'SWAPDB') throw new FeedGap('only some groups have swapped two databases');
  return { db, bytes: encodeCommand([flushSlots.name, name, JSON.stringify(scope)]) };
}

/** What has become of the keys of a batch of slots: some have expired, and deadlines may be shifted. */
export function moveEffects(release: Block, take: Block): readonly Effect[] {
  const nameOf = (effect: Effect): string => `${effect.db} ${wordsOf(effect).string(1)}`;
  const [left, arrived] = [release.tie as MoveMark, take.tie as MoveMark];
  if (arrived.isAbridged && left.expiring === undefined)
    throw new FeedGap('a slot that is too large for the feed has moved while hash fields expired');
  const deleted = effectsOf(release).slice(0, arrived.isAbridged ? left.expiring : undefined);
  if (left.isAbridged && arrived.expiring === undefined)
    throw new FeedGap('a slot that is too large for the feed has taken long to move');
  const deletions = new Map(deleted.map((effect) => [nameOf(effect), effect]));
  const changes = effectsOf(take).filter((effect) => {
    deletions.delete(nameOf(effect));
    const words = wordsOf(effect);
    // A string without a deadline cannot have changed.
    return !(words.count === 3 && words.is(0, 'SET'));
  });
  return [
    ...deletions.values(),
    ...changes,
    ...definitionChanges(left.definitions, arrived.definitions),
  ];
}

/** Deletions come first, because a function may have moved to another library. */
function definitionChanges(before: Definitions = [], after: Definitions = []): Effect[] {
  const [had, has] = [new Map(before), new Map(after)];
  const change = (key: string, text?: string): Effect => {
    const ofLibrary =
      text === undefined ? ['DELETE', key.slice(LIBRARY.length)] : ['LOAD', 'REPLACE', text];
    const words = key.startsWith(LIBRARY)
      ? ['FUNCTION', ...ofLibrary]
      : ['PING', `${NOTE_NAME} ${noteOf(key, text)}`];
    return { db: 0, bytes: encodeCommand(words) };
  };
  return [
    ...before.filter(([key, text]) => has.get(key) !== text).map(([key]) => change(key)),
    ...after.filter(([key, text]) => had.get(key) !== text).map(([key, text]) => change(key, text)),
  ];
}
