import { asLogIndex } from '../../src/base/ids.ts';
import { digest } from '../../src/keyspace/digest.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import { typeName, type Value } from '../../src/keyspace/value.ts';
import type { BalsaSide } from './balsa-side.ts';
import { RESTORED, sameReply } from './comparison.ts';
import { decode } from './decode.ts';
import type { Words } from './generator.ts';
import { ofBothVersions } from './known-differences.ts';

/** Number of databases that commands use. */
const DATABASES = 3;
/** The RDB version that Redis 7.0 writes and reads. */
const READABLE_VERSION = 10;
const FOOTER_BYTES = 10;

/**
 * Commands whose replies show the whole dataset, in all databases. With `dumps`, values dumped here
 * are also restored there. With `newer` (Redis 8), the deadlines of hash fields are read too.
 */
export function stateCommands(balsa: BalsaSide, dumps: boolean, newer = false): Words[] {
  const commands: Words[] = [['DISCARD']];
  for (const database of balsa.keyspace.databases()) {
    if (database.index >= DATABASES && database.size === 0) continue;
    const selected = ['SELECT', String(database.index)];
    commands.push(selected, ['DBSIZE'], ['KEYS', '*']);
    balsa.send(['DISCARD']);
    balsa.send(selected);
    database.forEach((key, value) => {
      commands.push(['TYPE', key], ['PEXPIRETIME', key], ...contentOf(key, value));
      if (newer && typeName(value) === 'hash') commands.push(fieldDeadlines(balsa, key));
      if (dumps) commands.push(...restoredElsewhere(balsa, key, value, newer));
    });
  }
  return commands;
}

function fieldDeadlines(balsa: BalsaSide, key: string): Words {
  const { items = [] } = decode(balsa.send(['HKEYS', key]), 0).reply;
  return [
    'HPEXPIRETIME',
    key,
    'FIELDS',
    String(items.length),
    ...items.map(({ text = '' }) => text),
  ];
}

function contentOf(key: string, value: Value): Words[] {
  return [...elementsOf(key, value), ['OBJECT', 'ENCODING', key]];
}

function elementsOf(key: string, value: Value): Words[] {
  switch (typeName(value)) {
    case 'string':
      return [['GET', key]];
    case 'hash':
      return [
        ['HLEN', key],
        ['HGETALL', key],
      ];
    case 'list':
      return [
        ['LLEN', key],
        ['LRANGE', key, '0', '-1'],
      ];
    case 'set':
      return [
        ['SCARD', key],
        ['SMEMBERS', key],
      ];
    case 'zset':
      return [
        ['ZCARD', key],
        ['ZRANGE', key, '0', '-1', 'WITHSCORES'],
      ];
    case 'ReJSON-RL':
      return [['JSON.GET', key]];
    case 'MBbloom--':
      return [
        ['BF.DEBUG', key],
        ['BF.SCANDUMP', key, '1'],
      ];
    case 'stream':
      return [
        ['XLEN', key],
        ['XRANGE', key, '-', '+'],
        ['XINFO', 'STREAM', key, 'FULL', 'COUNT', '0'],
      ];
  }
}

function restoredElsewhere(balsa: BalsaSide, key: string, value: Value, newer: boolean): Words[] {
  const payload = decode(balsa.send(['DUMP', key]), 0).reply.text ?? '';
  const version = payload.charCodeAt(payload.length - FOOTER_BYTES);
  const restored =
    newer || version <= READABLE_VERSION
      ? [['RESTORE', RESTORED, '0', payload], ...elementsOf(RESTORED, value), ['DEL', RESTORED]]
      : [];
  return [...restored, ['DUMP', key]];
}

/** What is wrong with `payload`, another server's dump of the key, if anything; leaves no key behind. */
export function problemOfDump(
  balsa: BalsaSide,
  { db, key, payload }: { readonly db: number; readonly key: string; readonly payload: string },
): string | undefined {
  balsa.send(['SELECT', String(db)]);
  const reply = balsa.send(['RESTORE', RESTORED, '0', payload]).toString('latin1');
  if (reply !== '+OK\r\n') return `RESTORE of its dump answers ${reply}`;
  const same = haveSameContent(balsa, db, key);
  balsa.send(['DEL', RESTORED]);
  return same ? undefined : 'RESTORE of its dump gives another value';
}

function haveSameContent(balsa: BalsaSide, db: number, key: string): boolean {
  const database = balsa.keyspace.database(db);
  const [original, restored] = [database.peek(key), database.peek(RESTORED)];
  if (original === undefined || restored === undefined) return false;
  if (typeName(original) === 'hash') {
    // Deadlines of fields were counted from the other server's clock.
    return [['HGETALL', key], fieldDeadlines(balsa, key)].every((words) => {
      const read = (name: string) => decode(balsa.send(words.with(1, name)), 0).reply;
      return sameReply(words, read(key), read(RESTORED));
    });
  }
  if (typeName(original) === 'zset') {
    const all = ['ZRANGE', RESTORED, '0', '-1', 'WITHSCORES'];
    const [one, other] = [key, RESTORED].map((name) => decode(balsa.send(all.with(1, name)), 0));
    return one !== undefined && other !== undefined && sameReply(all, one.reply, other.reply);
  }
  if (typeName(original) !== 'stream') return alone(original) === alone(restored);
  // A dump of 7.0 does not contain the consumers' active times, and counts differently.
  const information = ['XINFO', 'STREAM', key, 'FULL', 'COUNT', '0'];
  const [one, other] = [key, RESTORED].map((name) =>
    decode(balsa.send(information.with(2, name)), 0),
  );
  if (one === undefined || other === undefined) return false;
  return sameReply(information, ofBothVersions(one.reply), ofBothVersions(other.reply));
}

/** The digest of a keyspace that holds only `value`. */
function alone(value: Value): string {
  const keyspace = new Keyspace();
  keyspace.advance(keyspace.clock, asLogIndex(1));
  keyspace.database(0).set('key', value);
  return digest(keyspace);
}
