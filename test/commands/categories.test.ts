import t from 'tap';
import { aclCategories } from '../../src/commands/categories.ts';
import { wholeTable } from '../../src/commands/whole-table.ts';
import { redis8, skipWithoutRedis8 } from '../support/redis-8.ts';
import { RedisServer } from './redis-server.ts';

const OURS = new Map(
  wholeTable()
    .list()
    .flatMap((command) => [command, ...(command.kind === 'container' ? command.subcommands : [])])
    .map((command) => [command.name, aclCategories(command).toSorted().join(' ')]),
);

/** From the pages of Redis's manual. Its BF.SCANDUMP has `write`, but the module's tests expect `read`. */
const OF_MODULES = {
  'bloom fast read': 'bf.card bf.info',
  'bloom fast write': 'bf.reserve',
  'bloom read slow': 'bf.exists bf.mexists bf.scandump',
  'bloom slow write': 'bf.add bf.insert bf.loadchunk bf.madd',
  'json read': 'json.debug|memory',
  'json read slow': `json.arrindex json.arrlen json.get json.mget json.objkeys json.objlen json.resp
    json.strlen json.type`,
  'json slow write': `json.arrappend json.arrinsert json.arrpop json.arrtrim json.clear json.del
    json.forget json.merge json.mset json.numincrby json.nummultby json.set json.strappend json.toggle`,
  search: 'ft.aliasadd ft.aliasdel ft.aliaslist ft.aliasupdate ft.alter ft.create ft.info',
  'admin search slow': 'ft._list',
  'fast read search': 'ft.aggregate',
  'read search': 'ft.cursor|del ft.cursor|read ft.hybrid ft.search',
  'dangerous search slow write': 'ft.dropindex',
  'dangerous read search slow': 'ft.tagvals',
};

t.test("the commands of Redis's modules have the categories of its manual", async (t) => {
  for (const [categories, names] of Object.entries(OF_MODULES))
    for (const name of names.split(/\s+/)) t.equal(OURS.get(name), categories, name);
});

t.test('all others have those of Redis 8', { skip: skipWithoutRedis8() }, async (t) => {
  const redis = await RedisServer.start(redis8());
  t.teardown(() => redis.stop());
  const shared = (await redis.call('COMMAND'))
    .flatMap((info) => [info, ...info[9]])
    .filter(([name]) => OURS.has(name));
  t.ok(shared.length > 350, `${shared.length} commands`);
  for (const info of shared)
    t.equal(OURS.get(info[0]), info[6].toSorted().join(' ').replaceAll('@', ''), info[0]);
});
