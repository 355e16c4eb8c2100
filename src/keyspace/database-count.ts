import { FIRST_LEVEL } from '../base/feature-level.ts';

/** An empty database takes about 3 KB, and expiry looks at each one. */
export const MAX_DATABASES = 16384;

/** At level 1 a log entry has one byte for its database. */
export function maxDatabases(level: number): number {
  return level === FIRST_LEVEL ? 256 : MAX_DATABASES;
}
