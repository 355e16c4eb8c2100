import { EARLIER_REDIS_VERSION, REDIS_VERSION, VERSION } from './version.ts';

/**
 * A feature level fixes what log entries do, what they are charged, and which entries, records and
 * frames exist. The cluster has one, and raises it through the log.
 */
export type FeatureLevel = number;

/** balsa 0.1. A log or snapshot that names no level has this one. */
export const FIRST_LEVEL: FeatureLevel = 1;

/** balsa 0.2. */
export const SECOND_LEVEL: FeatureLevel = 2;

/** balsa 0.3. */
export const THIRD_LEVEL: FeatureLevel = 3;

/** balsa 0.4. */
export const FOURTH_LEVEL: FeatureLevel = 4;

/** The release after balsa 0.4. */
export const FIFTH_LEVEL: FeatureLevel = 5;

/** The highest level that this build supports. It supports all lower ones too. */
export const NEWEST_LEVEL: FeatureLevel = 5;

/** The newest Redis of which a level has all commands and options, for the types that balsa has. */
export function redisVersionAt(level: FeatureLevel): string {
  return level < FIFTH_LEVEL ? EARLIER_REDIS_VERSION : REDIS_VERSION;
}

export class UnsupportedLevel extends Error {
  override readonly name = 'UnsupportedLevel';
}

/** Throws if `subject`, a file or a cluster, is at a level that this build does not support. */
export function requireSupported(subject: string, level: FeatureLevel): void {
  if (level > NEWEST_LEVEL) throw new UnsupportedLevel(unsupportedLevel(subject, level));
}

export function unsupportedLevel(subject: string, level: FeatureLevel): string {
  return (
    `${subject} is at feature level ${level}, from a newer release; balsa ${VERSION} supports ` +
    `levels up to ${NEWEST_LEVEL}. Upgrade balsa`
  );
}
