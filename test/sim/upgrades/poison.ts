import { Database } from '../../../src/keyspace/database.ts';

export const POISONED = 'a planted bug';
/** Finds the names to skip in a crash message. */
export const ADVICE = /--raft\.skip-entry (\S+) to go on/;

/**
 * Plants a bug in this thread: SET of a key that begins with `poison` throws once the key is stored, and the
 * expiry of the key `rotten` throws. Returns what removes the bug.
 */
export function plantPoison(isAffected: (database: Database) => boolean = () => true): () => void {
  const { set, expireSome } = Database.prototype;
  Database.prototype.set = function (this: Database, key, value, changes): void {
    set.call(this, key, value, changes);
    if (key.startsWith('poison') && isAffected(this)) throw new Error(POISONED);
  };
  Database.prototype.expireSome = function (this: Database, limit): number {
    if (this.nextToExpire() === 'rotten' && !this.has('rotten')) throw new Error(POISONED);
    return expireSome.call(this, limit);
  };
  return () => Object.assign(Database.prototype, { set, expireSome });
}
