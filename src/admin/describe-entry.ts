import { messageOf } from '../base/message-of.ts';
import { quoteWord } from '../config/words.ts';
import {
  ENTRY_ADVANCE,
  ENTRY_COMMAND,
  ENTRY_CONFIGURATION,
  ENTRY_LEVEL,
  ENTRY_NOOP,
  ENTRY_TIME,
  ENTRY_UNBLOCK,
  readTime,
  TIME_BYTES,
  unpackConfiguration,
  unpackLevel,
  unpackTimeOffset,
  unpackUnblock,
} from '../replica/entry.ts';
import { EntryHeader } from '../replica/entry-header.ts';
import { Args } from '../resp/args.ts';
import { parseCommand } from '../resp/command-parser.ts';

/** At most this many words of a command are shown, and this many bytes of each. */
const MOST_WORDS = 20;
const MOST_BYTES = 64;
/** The latest time a date can hold. */
const LAST_TIME = 8.64e15;

/** For `raftlog --help`: the last part of a dump line. */
export const ENTRY_HELP: string = `the entry type (noop, level, configuration, command, time or unblock), its time and,
for a command, its database, [header] and arguments (at most ${MOST_WORDS}, and ${MOST_BYTES} bytes of each).
`;

/** Describes a log entry on one line. `payload` is the record's content. */
export function describeEntry(kind: number, payload: Buffer): string {
  try {
    if (payload.length < TIME_BYTES) throw new Error('no time');
    const [name, text] = describe(kind, payload);
    const time = timeText(readTime(payload, 0));
    return text === '' ? `${name} ${time}` : `${name} ${time} ${text}`;
  } catch (error) {
    return `unreadable (${messageOf(error)})`;
  }
}

function describe(kind: number, payload: Buffer): readonly [name: string, text: string] {
  const body = payload.subarray(TIME_BYTES);
  switch (kind) {
    case ENTRY_NOOP:
      return ['noop', ''];
    case ENTRY_LEVEL:
      return ['level', String(unpackLevel(body))];
    case ENTRY_TIME:
      return ['time', ''];
    case ENTRY_ADVANCE:
      return ['advance', `${unpackTimeOffset(body)} ms in all`];
    case ENTRY_CONFIGURATION:
      return ['configuration', configurationText(body)];
    case ENTRY_COMMAND:
      return ['command', commandText(payload)];
    case ENTRY_UNBLOCK: {
      const { id, how } = unpackUnblock(body);
      return ['unblock', `entry ${id}, ${how}`];
    }
    default:
      throw new Error(`kind ${kind} is not known`);
  }
}

function timeText(time: number): string {
  return Math.abs(time) <= LAST_TIME ? new Date(time).toISOString() : `at ${time} ms`;
}

function configurationText(body: Buffer): string {
  const { change, members, databases } = unpackConfiguration(body);
  const what = change === null ? '' : `${change.kind} ${change.id}: `;
  const nodes = members.map(
    ({ id, host, port, voting, isWitness, isReader }) =>
      `${id} ${host}:${port}${isWitness ? ' witness' : ''}${voting ? '' : isReader ? ' reader' : ' learner'}`,
  );
  const count = databases === undefined ? '' : `, ${databases} databases`;
  return `${what}${nodes.join(', ') || 'no nodes'}${count}`;
}

function commandText(payload: Buffer): string {
  const args = new Args();
  const header = new EntryHeader();
  const end = parseCommand(payload, header.read(payload, 0), payload.length, args);
  if (end !== payload.length) throw new Error('no whole command');
  const words: string[] = [];
  for (let i = 0; i < Math.min(args.count, MOST_WORDS); i++) {
    const word = args.string(i);
    const quoted = quoteWord(word.slice(0, MOST_BYTES));
    words.push(word.length > MOST_BYTES ? `${quoted}...(${word.length} bytes)` : quoted);
  }
  if (args.count > MOST_WORDS) words.push(`...(${args.count} words)`);
  return [`db${header.db}`, ...headerText(header), ...words].join(' ');
}

function headerText(header: EntryHeader): string[] {
  const { node, incarnation, sequence, waited, user, isShort } = header;
  const parts: string[] = [];
  if (node !== 0) parts.push(`origin=${node}/${incarnation}/${sequence}`);
  if (node !== 0 && header.isRequeue) parts.push('requeue');
  if (waited > 0) parts.push(`waited=${waited}ms`);
  if (user !== '') parts.push(`user=${quoteWord(user)}`);
  if (isShort) parts.push('memory=short');
  return parts.length === 0 ? [] : [`[${parts.join(' ')}]`];
}
