/** balsa may report a version of Redis only while it has all of that version's commands and options. */
import t from 'tap';
import { REDIS_VERSION } from '../../src/base/version.ts';
import { MISSING } from '../../src/commands/missing.ts';
import { missingTypeOf } from '../../src/commands/missing-types.ts';
import { wholeTable } from '../../src/commands/whole-table.ts';
import { parseEventClasses } from '../../src/config/formats.ts';
import { RedisServer } from '../commands/redis-server.ts';
import { redis8, skipWithoutRedis8 } from '../support/redis-8.ts';

const table = wholeTable();
/** The groups of commands about a server, which balsa may lack for a reason. */
const ABOUT_SERVERS: readonly string[] = ['server', 'cluster'];
/** Older names that balsa accepts, but does not show in a command's syntax. */
const UNLISTED: ReadonlySet<string> = new Set(['client|kill SLAVE']);

/** Reads a RESP2 map. */
function fieldsOf(reply: unknown): Map<string, unknown> {
  const items = Array.isArray(reply) ? reply : [];
  return new Map(items.flatMap((item, i) => (i % 2 === 0 ? [[String(item), items[i + 1]]] : [])));
}

/** The documentation of commands and of their subcommands. */
function commandsIn(docs: unknown): [string, Map<string, unknown>][] {
  return [...fieldsOf(docs)].flatMap(([name, doc]) => [
    [name.toLowerCase(), fieldsOf(doc)],
    ...commandsIn(fieldsOf(doc).get('subcommands')),
  ]);
}

function tokensOf(doc: Map<string, unknown>): string[] {
  const own = doc.has('token') ? [String(doc.get('token')).toUpperCase()] : [];
  const inner = (doc.get('arguments') ?? []) as unknown[];
  return [...own, ...inner.flatMap((argument) => tokensOf(fieldsOf(argument)))];
}

/** Whether a version is not later than the one that balsa reports. */
function isClaimed(since: unknown): boolean {
  return String(since ?? 0).localeCompare(REDIS_VERSION, 'en', { numeric: true }) <= 0;
}

t.test('a real Redis 8', { skip: skipWithoutRedis8() }, async (t) => {
  const redis = await RedisServer.start(redis8());
  t.teardown(() => redis.stop());
  const all = commandsIn(await redis.call('COMMAND', 'DOCS'));
  const commands = all.filter(([, doc]) => isClaimed(doc.get('since')));
  const listed = (await redis.call('COMMAND', 'LIST')) as string[];
  t.equal(all.length, listed.length, 'every command has documentation');

  await t.test('has no command that is neither here nor accounted for', async (t) => {
    const lacking = commands.filter(([name]) => !table.get(name) && missingTypeOf(name) === null);
    t.same(lacking.map(([name]) => name).sort(), MISSING.flatMap(({ names }) => names).sort());
    const onData = lacking.filter(([, doc]) => !ABOUT_SERVERS.includes(String(doc.get('group'))));
    t.same(onData, [], 'no reason excuses a command on data');
  });

  await t.test("has no option that a command's syntax lacks", async (t) => {
    const lacking = commands.flatMap(([name, doc]) => {
      const words = table
        .get(name)
        ?.syntax.toUpperCase()
        .split(/[\s[\]<>|]+/);
      const tokens = tokensOf(doc).filter((token) => words?.includes(token) === false);
      return tokens.map((token) => `${name} ${token}`);
    });
    t.same(lacking, [...UNLISTED]);
  });

  await t.test('has the same classes of keyspace events', async (t) => {
    for (let code = 33; code < 127; code++) {
      const letter = String.fromCharCode(code);
      const reply = await redis.call('CONFIG', 'SET', 'notify-keyspace-events', letter);
      t.equal(parseEventClasses(letter) !== null, reply === 'OK', letter);
    }
  });
});
