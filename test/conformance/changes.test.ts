import t from 'tap';
import { asUnixMs } from '../../src/base/ids.ts';
import { Prng } from '../../src/base/prng.ts';
import { RedisServer, skipWithoutRedis } from '../commands/redis-server.ts';
import { SEED } from '../support/seed.ts';
import { BalsaSide, isHere } from './balsa-side.ts';
import { decode } from './decode.ts';
import type { Words } from './generator.ts';
import { commandIn } from './scripted.ts';
import { randomSequence } from './sequence.ts';
import { quoted } from './shrink.ts';

const SEQUENCES = Number(process.env['SEQUENCES'] ?? 40);
const FAMILIES = process.env['FAMILIES']?.split(' ');
/** Differences shown; more say nothing new. */
const SHOWN = 20;

/** These would block, or use WATCH themselves. */
const LEFT_OUT = /^(multi|exec|discard|watch|unwatch|select|xread|b[lrz].*)$/i;

/**
 * In Redis, PFCOUNT changes the value to cache its result; PFDEBUG changes one without reporting
 * it; and a BITFIELD whose operations all fail extends a string but reports no change. Redis 7
 * stores the value of a SET whose deadline has passed, unlike Redis 8 and balsa.
 */
const OTHERWISE = /^(PFCOUNT|PFDEBUG|BITFIELD .*FAIL|SET .* (EXAT 1000|PXAT 1000000)\b)/is;

/** Whether a WATCH of all arguments is broken, and by how much the change counter grows. */
interface Effect {
  readonly breaksWatch: boolean;
  readonly changes: number;
}

function around(command: Words): readonly Words[] {
  return [['WATCH', ...command], command, ['MULTI'], ['DBSIZE'], ['EXEC']];
}

function changesIn(info: unknown): number {
  return Number(/rdb_changes_since_last_save:(\d+)/.exec(String(info))?.[1]);
}

function ofBalsa(balsa: BalsaSide, command: Words): Effect {
  const { dirty } = balsa.keyspace;
  const replies = around(command).map((words) => decode(balsa.send(words), 0).reply);
  return {
    breaksWatch: replies.at(-1)?.items === undefined,
    changes: balsa.keyspace.dirty - dirty,
  };
}

async function ofRedis(redis: RedisServer, commands: readonly Words[]): Promise<Effect[]> {
  const info: Words = ['INFO', 'persistence'];
  const sent = commands.map((command) => [...around(command), info]);
  const replies = await redis.batch([['FLUSHALL'], info, ...sent.flat()]);
  let before = changesIn(replies[1]);
  let at = 2;
  return sent.map(({ length }) => {
    at += length;
    const after = changesIn(replies[at - 1]);
    const changes = after - before;
    before = after;
    return { breaksWatch: replies[at - 2] === null, changes };
  });
}

function randomCommands(number: number): Words[] {
  const commands = randomSequence(new Prng(SEED, number), {
    comparable: true,
    has: (name) => isHere(name) && !LEFT_OUT.test(name),
    ...(FAMILIES === undefined ? {} : { families: FAMILIES }),
  });
  return commands.filter(
    ([name = '', ...rest]) => !LEFT_OUT.test(name) && !rest.some((word) => /^block$/i.test(word)),
  );
}

t.test(
  'a command breaks a WATCH, and counts as so many changes, as in Redis',
  { skip: skipWithoutRedis() },
  async (t) => {
    t.setTimeout(300_000);
    t.comment(`SEED=${SEED}`);
    const redis = await RedisServer.start();
    t.teardown(() => redis.stop());
    let wrong = 0;
    for (let number = 0; number < SEQUENCES && wrong < SHOWN; number++) {
      const commands = randomCommands(number);
      const balsa = new BalsaSide(2, asUnixMs(Date.now()));
      const theirs = await ofRedis(redis, commands);
      for (const [i, command] of commands.entries()) {
        const ours = ofBalsa(balsa, command);
        const same =
          ours.breaksWatch === theirs[i]?.breaksWatch && ours.changes === theirs[i]?.changes;
        if (same || OTHERWISE.test(commandIn(command).join(' ')) || ++wrong > SHOWN) continue;
        t.same(ours, theirs[i], quoted(command).slice(0, 300));
      }
    }
    t.equal(wrong, 0);
  },
);
