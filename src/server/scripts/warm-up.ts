import { assert } from '../../base/assert.ts';
import { Prng } from '../../base/prng.ts';
import { Budget } from '../../budget/budget.ts';
import { wholeTable } from '../../commands/whole-table.ts';
import { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import type { World } from '../../world/world.ts';

/** What locks, rate limiters and job queues do. */
const SCRIPT = `
  redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', 1000)
  redis.call('HSET', KEYS[2], 'count', redis.call('INCR', KEYS[1]))
  local fields = cjson.decode(cjson.encode(redis.call('HGETALL', KEYS[2])))
  return { fields, redis.call('GET', KEYS[1]), redis.call('DEL', KEYS[1]) }`;

/**
 * Runs a script on a keyspace of its own. V8's cached code has only the functions that have run, so
 * this spares the first script of later starts their compilation.
 */
export function warmUpScripts(scripts: World['scripts']): Reply {
  const keyspace = new Keyspace(1);
  const args = Args.of(['EVAL', SCRIPT, '2', 'a', 'b', '1']);
  const command = wholeTable(scripts).resolve(args);
  assert(!isError(command) && command.kind === 'write', 'EVAL is a write');
  const budget = new Budget();
  const random = (): Prng => new Prng(0, 1);
  const db = keyspace.database(0);
  const context = { keyspace, db, now: keyspace.clock, budget, random, isAnswered: true };
  return command.run(context, command.parse(args));
}
