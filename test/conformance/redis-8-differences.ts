import { sameReply } from './comparison.ts';
import type { Decoded } from './decode.ts';
import { isCall, isError, KNOWN_DIFFERENCES, type KnownDifference } from './known-differences.ts';

/** The reply with every decimal fraction written with 17 digits. */
function shortened(reply: Decoded): Decoded {
  const { type, text = '', items } = reply;
  if (items !== undefined) return { type, items: items.map(shortened) };
  return /^-?\d+\.\d{5,}$/.test(text) ? { type, text: Number(text).toFixed(17) } : reply;
}

const WITH_FIELDS = /^H(P?EXPIRE(AT|TIME)?|P?TTL|PERSIST|GETEX|SETEX|GETDEL)$/i;

/** Intended differences from Redis 8.8. Where 7.4 and 8 differ, balsa follows 7.4. */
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
    reason: 'Redis 8 prints coordinates with the fewest digits that read back as the same.',
    explains: (words, ours, theirs) =>
      /^GEO/i.test(words[0] ?? '') && sameReply(words, shortened(ours), shortened(theirs)),
    example: [
      ['GEOADD', 'g', '125.75151', '69.7182754', 'm'],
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
    reason: 'XDELEX and XACKDEL check their list of ids before they look for the key or the group.',
    explains: (words, ours, theirs) =>
      (isCall(words, 'XDELEX') || isCall(words, 'XACKDEL')) &&
      isError(ours, /^ERR (Invalid stream ID|Number of IDs|The `numids`)/) &&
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
