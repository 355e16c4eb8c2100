/** Producers repeat each message with XADD IDMP until it is acknowledged. The stream must have it once. */
import type { Prng } from '../../../../src/base/prng.ts';
import { Connection, shown, type Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { keepsLastingKeys, levelOf } from '../settings.ts';
import { finalRead, repeat, someTags } from './pace.ts';

/** Longer than any run, unless a clock jumps. */
const SECONDS = 86_400;
/** A stream remembers this many ids of each producer. */
const REMEMBERED = 8;
const LIMITS = ['IDMP-DURATION', `${SECONDS}`, 'IDMP-MAXSIZE', `${REMEMBERED}`];
/** A producer also repeats one of its last so many acknowledged messages. */
const REPEATED = 6;

interface Message {
  readonly text: string;
  readonly words: Words;
  /** Undefined: it is not acknowledged yet. */
  id?: string;
}

class Streams {
  readonly messages: Map<string, Message[]> = new Map();
  producers = 0;
}

const newStreams = (): Streams => new Streams();

function newMessage(random: Prng, key: string, producer: string, number: number): Message {
  const text = `${producer}:${number}`;
  const option = random.chance(0.5) ? ['IDMP', producer, `${number}`] : ['IDMPAUTO', producer];
  return { text, words: ['XADD', key, ...option, '*', 'message', text] };
}

const producerOf = (text: string): string => text.split(':')[0];

/** Whether the first id had expired by the time in the second. */
function isExpiredAt(first: string, second: string): boolean {
  return Number.parseInt(second, 10) - Number.parseInt(first, 10) >= SECONDS * 1000;
}

async function send(run: Run, connection: Connection, message: Message): Promise<void> {
  const { kind, error, value } = await connection.call(...message.words);
  if (kind !== 'done' || error !== '' || !run.keys.isCurrent(message.words[1])) return;
  if (message.id !== undefined) run.count('repeated messages');
  message.id ??= String(value);
  if (isExpiredAt(message.id, String(value))) message.id = String(value);
  if (message.id !== String(value))
    run.fail('history', `${shown(message.words)} answers ${value}, and before ${message.id}`);
}

async function check(run: Run): Promise<void> {
  for (const [key, messages] of run.state(newStreams).messages) {
    if (!run.keys.isCurrent(key)) continue;
    const { value } = await finalRead(run, ['XRANGE', key, '-', '+']);
    for (const { text, id } of messages) {
      const own = value.filter(([, [, other]]) => producerOf(other) === producerOf(text));
      const places = [...own.keys()].filter((place) => own[place][1][1] === text);
      const found = places.map((place) => own[place][0]);
      // A repetition that its client has given up may arrive after the stream has forgotten its id.
      const isRemembered = (i: number): boolean =>
        places[i] - places[i - 1] <= REMEMBERED && !isExpiredAt(found[i - 1], found[i]);
      const isDoubled = found.some((_, i) => i > 0 && isRemembered(i));
      if (isDoubled || (id !== undefined && !found.includes(id)))
        run.fail('history', `${key} has the message ${text} as [${found}], acknowledged as ${id}`);
    }
  }
}

export const producers: Feature = {
  name: 'producers',
  chance: 0.25,
  weight: 2,
  fits: (draft) => keepsLastingKeys(draft) && levelOf(draft) > 4,
  check,
  run(run, random) {
    const streams = run.state(newStreams);
    const producer = `p${++streams.producers}`;
    const connection = new Connection(run, random, { client: 'producer' });
    const [tag] = someTags(random);
    let configured = '';
    let own: Message[] = [];
    return repeat(run, random, 60, async () => {
      const key = `${run.keys.prefix(tag)}messages`;
      if (configured !== key) {
        await connection.call('XGROUP', 'CREATE', key, 'readers', '0', 'MKSTREAM');
        if ((await connection.call('XCFGSET', key, ...LIMITS)).value === 'OK') configured = key;
        own = [];
        return;
      }
      const last = own.at(-1);
      if (last !== undefined && last.id === undefined) return send(run, connection, last);
      if (last !== undefined && random.chance(0.4))
        return send(run, connection, pick(random, own.slice(-REPEATED)));
      const message = newMessage(random, key, producer, own.length);
      own.push(message);
      streams.messages.set(key, [...(streams.messages.get(key) ?? []), message]);
      return send(run, connection, message);
    });
  },
};
