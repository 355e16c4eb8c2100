import t, { type Test } from 'tap';
import { RedisServer, skipWithoutRedis } from '../commands/redis-server.ts';
import { redis8, skipWithoutRedis8 } from '../support/redis-8.ts';
import { SEED } from '../support/seed.ts';
import { skipWithoutValkey, VALKEY } from '../system/migration/redis-process.ts';
import { type CampaignOptions, runCampaign } from './campaign.ts';
import { RedisSide } from './redis-side.ts';

const COMMANDS = Number(process.env['COMMANDS'] ?? 30_000);
const FAULTS = Number(process.env['FAULTS'] ?? 3);
const FIRST = Number(process.env['SEQUENCE'] ?? 0);
const FAMILIES = process.env['FAMILIES']?.split(' ');

t.test('random commands do what they do in Redis', { skip: skipWithoutRedis() }, (t) =>
  compareWith(t, 'redis-server', false),
);

t.test(
  'with the newer commands, they do what they do in Redis 8',
  { skip: skipWithoutRedis8() },
  (t) => compareWith(t, redis8(), true),
);

t.test('DELIFEQ does what it does in Valkey', { skip: skipWithoutValkey() }, (t) =>
  compareWith(t, VALKEY, false, {
    // Without SET: Valkey has another limit for the embstr encoding.
    ofValkey: ['delifeq', 'incr', 'incrby', 'setrange', 'del', 'rename', 'sadd'],
    families: ['string', 'set'],
    commands: COMMANDS / 10,
  }),
);

async function compareWith(
  t: Test,
  program: string,
  newer: boolean,
  options: Partial<CampaignOptions> = {},
): Promise<void> {
  t.setTimeout(0);
  t.comment(`SEED=${SEED} COMMANDS=${COMMANDS}`);
  const server = await RedisServer.start(program);
  t.teardown(() => server.stop());
  const redis = await RedisSide.connect(server.port);
  t.teardown(() => redis.close());
  const { commands, sequences, faults } = await runCampaign(redis, {
    seed: SEED,
    newer,
    commands: COMMANDS,
    first: FIRST,
    faults: FAULTS,
    ...(FAMILIES === undefined ? {} : { families: FAMILIES }),
    ...options,
  });
  for (const fault of faults) {
    t.comment(fault);
    t.fail(fault.slice(0, fault.indexOf('\n')));
  }
  t.ok(commands > 0, `${commands} commands in ${sequences} sequences`);
}
