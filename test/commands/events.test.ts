import { connect, type Socket } from 'node:net';
import t, { type Test } from 'tap';
import { asLogIndex, asUnixMs } from '../../src/base/ids.ts';
import { Prng } from '../../src/base/prng.ts';
import { dataCommands } from '../../src/commands/data-commands.ts';
import { KeyEvents } from '../../src/commands/events.ts';
import type { Message } from '../../src/keyspace/outbox.ts';
import { BalsaSide, isHere } from '../conformance/balsa-side.ts';
import type { Words } from '../conformance/generator.ts';
import { randomSequence } from '../conformance/sequence.ts';
import { quoted } from '../conformance/shrink.ts';
import { redis8, skipWithoutRedis8 } from '../support/redis-8.ts';
import { SEED } from '../support/seed.ts';
import { RedisServer, skipWithoutRedis } from './redis-server.ts';

const SEQUENCES = Number(process.env['SEQUENCES'] ?? 40);
const FAMILIES = process.env['FAMILIES']?.split(' ');
/** Differences shown; more say nothing new. */
const SHOWN = Number(process.env['SHOWN'] ?? 10);
const CLASSES = process.env['CLASSES'] ?? 'AKEmn';
/**
 * BITFIELD extends a string even if all its operations fail, of which Redis tells nobody. The others
 * look for their key before they find an argument wrong.
 */
const OTHERWISE = /(^| )(BITFIELD .*FAIL|BITCOUNT|BITPOS)/i;
/** SET with a deadline that has passed only deletes the key. */
const CHANGED_IN_8 = /(^|\s)SET .*[EP]XAT/is;
/** Published behind each command, to tell whose events came before. */
const MARK = 'mark';

/** A client's messages, as `channel text`. */
class Subscriber {
  readonly #socket: Socket;
  #received = '';
  #told: (() => void) | undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding('latin1');
    socket.on('data', (chunk: string) => {
      this.#received += chunk;
      this.#told?.();
    });
    for (const pattern of ['__*__:*', MARK]) {
      socket.write(`*2\r\n$10\r\nPSUBSCRIBE\r\n$${pattern.length}\r\n${pattern}\r\n`);
    }
  }

  static async to(port: number): Promise<Subscriber> {
    const subscriber = new Subscriber(connect(port, '127.0.0.1'));
    await subscriber.#until(`:2\r\n`);
    return subscriber;
  }

  async #until(end: string): Promise<string> {
    while (!this.#received.endsWith(end)) {
      await new Promise<void>((resolve) => {
        this.#told = resolve;
      });
    }
    const received = this.#received;
    this.#received = '';
    return received;
  }

  /** All up to the mark with this text. */
  async upTo(text: string): Promise<string[]> {
    const received = await this.#until(`\r\n$4\r\n${MARK}\r\n$${text.length}\r\n${text}\r\n`);
    const messages: string[] = [];
    const words: string[] = [];
    for (let at = 0; at < received.length; ) {
      const end = received.indexOf('\r\n', at);
      if (received[at] === '*') {
        at = end + 2;
        continue;
      }
      const length = Number(received.slice(at + 1, end));
      words.push(received.slice(end + 2, end + 2 + length));
      at = end + 4 + length;
      if (words.length === 4) messages.push(words.splice(0).slice(2).join(' '));
    }
    return messages;
  }

  close(): void {
    this.#socket.destroy();
  }
}

/** A balsa that publishes these classes of events. */
function listening(classes: string): BalsaSide {
  const balsa = new BalsaSide(2, asUnixMs(Date.now()));
  const { keyspace } = balsa;
  const events = new KeyEvents(keyspace.outbox, classes);
  keyspace.observer = events;
  keyspace.narrator = events;
  return balsa;
}

/** Its messages since the last call, as `channel text`. */
function messagesOf({ keyspace }: BalsaSide): string[] {
  return keyspace.outbox.take().map(({ channel, text }: Message) => {
    return `${channel} ${typeof text === 'string' ? text : Buffer.from(text).toString('latin1')}`;
  });
}

/** Balsa's messages for the same commands. */
function ofBalsa(commands: readonly Words[], classes = CLASSES): string[] {
  const balsa = listening(classes);
  for (const words of commands) balsa.call(words);
  return messagesOf(balsa);
}

/** By the number of the command that they belong to. */
function byCommand(messages: readonly string[]): Map<number, string[]> {
  const found = new Map<number, string[]>();
  let events: string[] = [];
  for (const message of messages) {
    if (message.startsWith(`${MARK} `)) {
      found.set(Number(message.slice(MARK.length + 1)), events);
      events = [];
    } else {
      events.push(message);
    }
  }
  return found;
}

const READS: readonly string[] = dataCommands.flatMap(({ kind, name }) =>
  kind === 'read' ? [name] : [],
);

/**
 * Without keys that have expired, which each server deletes when it comes to it, and keys that a
 * command which could write has not found: balsa tells only of those missed by reads. Redis may look
 * for such a key twice, and in another order.
 */
function comparable([name = '']: Words, events: readonly string[] = []): readonly string[] {
  const isRead = READS.includes(name.toLowerCase());
  if (isRead) return [...new Set(events.filter((event) => !/expired/.test(event)))].sort();
  return events.filter((event) => !/expired|keymiss/.test(event));
}

async function compareWith(t: Test, redis: RedisServer, newer: boolean): Promise<void> {
  const classes = newer ? `${CLASSES}ocSTIV` : CLASSES;
  t.setTimeout(300_000);
  t.comment(`SEED=${SEED}`);
  t.teardown(() => redis.stop());
  await redis.call('CONFIG', 'SET', 'notify-keyspace-events', classes);
  const subscriber = await Subscriber.to(redis.port);
  t.teardown(() => subscriber.close());
  let wrong = 0;
  let count = 0;
  for (let number = 0; number < SEQUENCES && wrong < SHOWN; number++) {
    const commands = randomSequence(new Prng(SEED, number), {
      comparable: true,
      newer,
      has: isHere,
      ...(FAMILIES === undefined ? {} : { families: FAMILIES }),
    });
    const marked = commands.flatMap((words, i) => [words, ['PUBLISH', MARK, String(i)]]);
    const last = ['PUBLISH', MARK, 'end'];
    await redis.batch([['FLUSHALL'], ...marked, ['RESET'], last]);
    const theirs = byCommand(await subscriber.upTo('end'));
    const ours = byCommand(ofBalsa(marked, classes));
    for (const [i, words] of commands.entries()) {
      const found = comparable(words, ours.get(i));
      const expected = comparable(words, theirs.get(i));
      count += expected.length;
      if (JSON.stringify(found) === JSON.stringify(expected)) continue;
      const line = words.join(' ');
      if (OTHERWISE.test(line) || (!newer && CHANGED_IN_8.test(line)) || ++wrong > SHOWN) continue;
      t.same(found, expected, quoted(words).slice(0, 300));
    }
  }
  t.equal(wrong, 0, `${count} events`);
}

t.test(
  'the events of random commands are those of Redis 7',
  { skip: skipWithoutRedis() },
  async (t) => compareWith(t, await RedisServer.start(), false),
);

t.test(
  'those of Redis 8 too, with overwrites and fields',
  { skip: skipWithoutRedis8() },
  async (t) => compareWith(t, await RedisServer.start(redis8()), true),
);

t.test('fields that expire are named', async (t) => {
  const balsa = listening('Sh');
  balsa.call('HSET h a 1 bb 2 c 3'.split(' '));
  balsa.call('HPEXPIRE h 50 FIELDS 2 a bb'.split(' '));
  messagesOf(balsa);
  const { keyspace } = balsa;
  keyspace.advance(asUnixMs(keyspace.clock + 50), asLogIndex(keyspace.index + 1));
  t.same(messagesOf(balsa), ['__subkeyspace@0__:h hexpired|1:a,2:bb']);
});

t.test('commands that are newer than Redis 7.0 have events as well', (t) => {
  const balsa = listening('EA');
  const told = (command: string) => {
    balsa.call(command.split(' '));
    return messagesOf(balsa).map((message) => message.slice('__keyevent@0__:'.length));
  };
  t.same(told('HSETEX h EX 100 FIELDS 2 a 1 b 2'), ['hset h', 'hexpire h']);
  t.same(told('HGETEX h PERSIST FIELDS 1 a'), ['hpersist h']);
  t.same(told('HGETEX h FIELDS 1 a'), []);
  t.same(told('HPERSIST h FIELDS 1 b'), ['hpersist h']);
  t.same(told('HEXPIRE h 100 FIELDS 1 b'), ['hexpire h']);
  t.same(told('HEXPIRE h 0 FIELDS 1 b'), ['hdel h']);
  t.same(told('HGETDEL h FIELDS 1 a'), ['hdel h', 'del h']);
  t.same(told('MSETEX 2 a 1 b 2 EX 100'), ['expire a', 'set a', 'expire b', 'set b']);
  t.same(told('DELEX a IFEQ 1'), ['del a']);
  t.same(told('HSETEX h EXAT 1 FIELDS 1 f v'), ['hset h', 'hdel h', 'del h']);
  told('HSET h a 1');
  t.same(told('HSETEX h EXAT 1 FIELDS 1 f v'), ['hset h', 'hdel h']);
  told('XADD s 1 f v');
  t.same(told('XDELEX s IDS 1 2'), []);
  t.same(told('XDELEX s IDS 1 1'), ['xdel s']);
  t.end();
});

t.test('an evicted key has an event of its own', (t) => {
  const balsa = listening('Ke');
  const database = balsa.keyspace.database(0);
  balsa.call(['SET', 'a', '1']);
  database.evict('a', asLogIndex(database.version('a')));
  t.same(messagesOf(balsa), ['__keyspace@0__:a evicted']);
  t.end();
});

t.test('a hash that HSETEX creates with expired fields comes and goes', (t) => {
  const balsa = listening('KAn');
  balsa.call('HSETEX h EXAT 1 FIELDS 1 f v'.split(' '));
  t.same(
    messagesOf(balsa),
    ['new', 'hset', 'hdel', 'del'].map((event) => `__keyspace@0__:h ${event}`),
  );
  t.end();
});

t.test('a JSON write that changes something is told under its name', async (t) => {
  const lines = ['SET k $ [1]', 'ARRAPPEND k $ 2', 'TOGGLE k $', 'FORGET k $[0]', 'DEL k'];
  const told = ofBalsa(lines.map((line) => `JSON.${line}`.split(' '))).join('\n');
  t.same(told.match(/(?<=__keyevent@0__:)\S+/g), [
    'new',
    'json.set',
    'json.arrappend',
    'json.del',
    'json.del',
    'del',
  ]);
});
