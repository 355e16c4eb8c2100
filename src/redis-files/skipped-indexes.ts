/** What SKIP-UNSUPPORTED makes of a source's command about search indexes. */

import { INDEXES, type SkipChange } from '../commands/follow/skipped.ts';
import { verbOf } from '../commands/search/replication/changes.ts';
import { noteIn } from '../commands/search/replication/notes.ts';
import type { Args } from '../resp/args.ts';

export interface IndexVerdict {
  readonly change: SkipChange;
  /** The commands that run in its place. Null: it runs itself. */
  readonly instead: readonly (readonly string[])[] | null;
}

/** `isRefused`: balsa cannot run it. Null: both the command and the list stay as they are. */
export function judgeIndexCommand(args: Args, isRefused: boolean, db: number): IndexVerdict | null {
  const verb = noteIn(args) === null ? verbOf(args.string(0)) : undefined;
  if (verb === undefined || args.count < 2) return null;
  const item = { db: INDEXES, name: args.string(1) };
  const skip = (type: string, ...instead: string[][]): IndexVerdict => ({
    change: { kind: 'add', ...item, type },
    instead,
  });
  if (verb === 'CREATE' && (isRefused || db !== 0)) return skip('search index');
  if (!isRefused)
    return /^(CREATE|DROP)/.test(verb)
      ? { change: { kind: 'remove', ...item }, instead: null }
      : null;
  if (verb.startsWith('DICT')) return skip('dictionary');
  // The copy's index would find other documents than the source's, so it goes.
  if (verb === 'ALTER' || verb === 'SYNUPDATE')
    return skip('search index', ['FT.DROPINDEX', item.name, 'KEEPDOCS']);
  return null;
}
