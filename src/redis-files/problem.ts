import type { FeatureLevel } from '../base/feature-level.ts';
import type { Skipped } from '../commands/follow/skipped.ts';
import { Malformed } from '../keyspace/rdb/malformed.ts';
import { Truncated } from './window.ts';

const MAX_QUOTED_CHARS = 100;

/** A file cannot be loaded. The message says where and why. */
export class FileProblem extends Error {
  override readonly name = 'FileProblem';
  readonly code = 'BAD_REDIS_FILE';
}

/** How a reader deals with what it cannot load. */
export interface Leniency {
  /** Values and commands that balsa lacks are left out with a warning, instead of being refused. */
  readonly skipsUnsupported: boolean;
  /** What the user can do to have them left out. Absent: the option of an import. */
  readonly skipOption?: string;
  /** Hears of each key and search index that is left out in that way, in place of {@link warn}. */
  readonly onSkip?: (skipped: Skipped, what: string) => void;
  /** Search indexes are left out, without a warning. */
  readonly ignoresIndexes?: boolean;
  /** Hears of each field of `producer-fields.ts`. Absent: they are left out. */
  readonly onProducers?: (db: number, field: string) => void;
  /** The feature level of the cluster that gets the data. Absent: the newest. */
  readonly level?: FeatureLevel;
  readonly warn: (text: string) => void;
}

export interface Place {
  readonly file: string;
  readonly offset: number;
  readonly key?: string | undefined;
}

export function placeText({ file, offset, key }: Place): string {
  return `${file}, offset ${offset}${key === undefined ? '' : `, key ${quoted(key)}`}`;
}

/** A byte string, shortened, without anything that a terminal could interpret. */
export function quoted(text: string): string {
  const shown = printable(text.slice(0, MAX_QUOTED_CHARS).replace(/["\\]/g, '\\$&'));
  return `"${shown}"${text.length > MAX_QUOTED_CHARS ? '...' : ''}`;
}

export function printable(text: string): string {
  return text.replace(
    /[^ -~]/g,
    (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}

/** What a parser has thrown, with its place. Errors that are not about the bytes stay as they are. */
export function located(error: unknown, place: Place): unknown {
  if (error instanceof Truncated) {
    return new FileProblem(`${placeText(place)}: the file is truncated or damaged: it ends here`);
  }
  if (!(error instanceof Malformed)) return error;
  return new FileProblem(
    `${placeText(place)}: cannot be loaded: found ${printable(error.message)}`,
  );
}

/** Refuses or reports something that balsa lacks. */
export function unsupported(
  leniency: Leniency,
  place: Place,
  what: string,
  otherRemedy = '',
  skipped?: Skipped,
): void {
  if (!leniency.skipsUnsupported) {
    const option = leniency.skipOption ?? 'balsa-admin import --skip-unsupported';
    throw new FileProblem(
      `${placeText(place)}: balsa does not support ${what}. ${option} leaves it out${otherRemedy}`,
    );
  }
  if (skipped !== undefined && leniency.onSkip !== undefined) leniency.onSkip(skipped, what);
  else leniency.warn(`${placeText(place)}: left out ${what}`);
}
