import { createHash } from 'node:crypto';
import { assert } from '../../../../src/base/assert.ts';
import { DEFAULT_LIMITS } from '../../../../src/keyspace/limits.ts';
import { applyMovedKeys } from '../../../../src/keyspace/transfer/moved-keys.ts';
import type { Harness } from '../../../commands/harness.ts';

/** The slot of `{b}`. */
export const SLOTS = [{ first: 3300, last: 3300, epoch: 1 }];

export function receive(target: Harness, piece: Buffer): void {
  target.apply();
  assert(
    applyMovedKeys(target.keyspace, piece, DEFAULT_LIMITS, () => true),
    'a piece is well-formed',
  );
}

/** A line for each key of the first two databases, with its deadline and a checksum of its value. */
export function contentsOf(node: Harness): string[] {
  return [1, 0].flatMap((db) => {
    node.selected = db;
    const lineOf = (key) => {
      const value =
        node.call('TYPE', key) === 'string' ? node.call('GET', key) : node.call('DUMP', key);
      const checksum = createHash('sha1').update(value).digest('hex');
      return `${db} ${key} ${node.call('PEXPIRETIME', key)} ${checksum}`;
    };
    return node.call('KEYS', '*').sort().map(lineOf);
  });
}
