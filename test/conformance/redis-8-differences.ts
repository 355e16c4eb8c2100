import { formatDouble } from '../../src/resp/numbers.ts';
import { sameReply } from './comparison.ts';
import type { Decoded } from './decode.ts';
import { isCall, isError, KNOWN_DIFFERENCES, type KnownDifference } from './known-differences.ts';

const UNUSED_PRODUCERS =
  'idmp-duration 100 idmp-maxsize 100 pids-tracked 0 iids-tracked 0 iids-added 0 iids-duplicates 0';

/** XINFO's reply without the fields about features that the stream does not use. */
function withoutUnusedFields(reply: Decoded): Decoded {
  const { type, items } = reply;
  if (items === undefined) return reply;
  const texts = items.map(({ text }) => text);
  const isUnused = texts.join(' ').includes(`${UNUSED_PRODUCERS} `);
  const isLeftOut = (i: number): boolean =>
    (isUnused && /^(idmp|pids|iids)-/.test(texts[i] ?? '')) ||
    (texts[i] === 'nacked-count' && texts[i + 1] === '0');
  const kept = items.filter((_, i) => !isLeftOut(i) && !isLeftOut(i - 1));
  return { type, items: kept.map(withoutUnusedFields) };
}

/** The reply with each long fraction in the fewest digits that give the same double. */
function shortest(reply: Decoded): Decoded {
  const { type, text = '', items } = reply;
  if (items !== undefined) return { type, items: items.map(shortest) };
  return /^-?\d+\.\d{10,}(e-\d+)?$/.test(text) ? { type, text: formatDouble(Number(text)) } : reply;
}

const WITH_FIELDS = /^H(P?EXPIRE(AT|TIME)?|P?TTL|PERSIST|GETEX|SETEX|GETDEL)$/i;

/** Intended differences from Redis 8.8. */
export const REDIS_8_DIFFERENCES: readonly KnownDifference[] = [
  ...KNOWN_DIFFERENCES.filter(({ inRedis8 }) => inRedis8 === true),
  {
    reason: 'Redis 8.8 refuses a count of LREM that has no opposite.',
    changesData: true,
    explains: (words, _, theirs) =>
      isCall(words, 'LREM') &&
      words[2] === '-9223372036854775808' &&
      isError(theirs, /out of range/),
    example: [['LREM', 'l', '-9223372036854775808', 'x']],
  },
  {
    reason: 'In Redis 8.8 a huge index wraps around in a small list.',
    changesData: true,
    explains: ([name = '', , index], _, theirs) =>
      /^L(SET|INDEX)$/i.test(name) && Math.abs(Number(index)) >= 2 ** 31 && theirs.type !== '-',
    example: [
      ['RPUSH', 'l', 'a'],
      ['LSET', 'l', '9223372036854775807', 'b'],
    ],
  },
  {
    reason: 'As in Redis 7, SORT takes an empty string for 0.',
    changesData: true,
    explains: (words, ours, theirs) =>
      /^SORT/i.test(words[0] ?? '') &&
      ours.type !== '-' &&
      isError(theirs, /converted into double/),
    example: [
      ['RPUSH', 'l', ''],
      ['SORT', 'l'],
    ],
  },
  {
    reason: 'The error for a malformed CLAIM time has another text.',
    explains: (words, ours, theirs) =>
      isCall(words, 'XREADGROUP') &&
      isError(ours, /min-idle-time/) &&
      isError(theirs, /min-idle-time/),
    example: [['XREADGROUP', 'GROUP', 'g', 'c', 'CLAIM', 'x', 'STREAMS', 'x', '>']],
  },
  {
    reason: 'XINFO STREAM FULL has the fields of Redis 8 only if they are used.',
    explains: (words, ours, theirs) =>
      isCall(words, 'XINFO', 'STREAM') &&
      words.length > 3 &&
      sameReply(words, withoutUnusedFields(ours), withoutUnusedFields(theirs)),
    example: [
      ['XADD', 'x', '1-1', 'a', 'b'],
      ['XINFO', 'STREAM', 'x', 'FULL'],
    ],
  },
  {
    reason:
      'Redis 8 prints a few coordinates and scores with more digits than it takes to read back the same.',
    explains: (words, ours, theirs) =>
      /^(GEO|B?Z)/i.test(words[0] ?? '') && sameReply(words, ours, shortest(theirs)),
    example: [
      ['GEOADD', 'g', '97.4721200', '-50.546311', 'm'],
      ['GEOPOS', 'g', 'm'],
    ],
  },
  {
    reason: 'Redis 8 does not mention arguments if an unknown command has none.',
    explains: (_, ours, theirs) => ours.text === `${theirs.text}, with args beginning with: `,
    example: [['NOPE']],
  },
  {
    reason: 'Redis 8 words the errors for a malformed FIELDS clause differently.',
    explains: (words, ours, theirs) =>
      WITH_FIELDS.test(words[0] ?? '') &&
      isError(ours, /fields|number of arguments/i) &&
      isError(theirs, /^ERR/),
    example: [['HEXPIRE', 'h', '100', 'FIELDS', '1', 'a', 'extra']],
  },
  {
    reason: 'XDELEX and XACKDEL check their arguments before they look for the key or the group.',
    explains: (words, ours, theirs) =>
      (isCall(words, 'XDELEX') || isCall(words, 'XACKDEL')) &&
      isError(ours, /^ERR (syntax error|Invalid stream ID|Number of IDs|The `numids`)/) &&
      (theirs.type === '-' || theirs.items?.every(({ text }) => text === '-1') === true),
    example: [['XDELEX', 'x', 'IDS', '1', 'x']],
  },
  {
    reason: 'A hash becomes a listpackex with its first deadline, not with the attempt to set one.',
    explains: (words, ours, theirs) =>
      isCall(words, 'OBJECT', 'ENCODING') &&
      ours.text === 'listpack' &&
      theirs.text === 'listpackex',
    example: [
      ['HSET', 'h', 'a', '1'],
      ['HEXPIRE', 'h', '100', 'XX', 'FIELDS', '1', 'a'],
      ['OBJECT', 'ENCODING', 'h'],
    ],
  },
];
