import t from 'tap';
import { FOURTH_LEVEL } from '../../../src/base/feature-level.ts';
import { asUnixMs } from '../../../src/base/ids.ts';
import { Prng } from '../../../src/base/prng.ts';
import {
  readSourceItem,
  readSourceItems,
  runSourceItems,
} from '../../../src/commands/follow/source-stream.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import type { Stream } from '../../../src/keyspace/stream/stream.ts';
import { Scratch } from '../../../src/redis-files/scratch.ts';
import { Args } from '../../../src/resp/args.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { isError } from '../../../src/resp/reply.ts';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';
import { SEED } from '../../support/seed.ts';
import { FedDataset } from './fed-dataset.ts';

/** A dataset that follows, with a clock of its own. */
class Standby {
  readonly scratch: Scratch = new Scratch(1, sharedScripts);

  apply(bytes: Buffer): number | string {
    const { scratch } = this;
    const items = readSourceItems(scratch.table, bytes);
    if (isError(items)) return items.text;
    scratch.begin(0, asUnixMs(9e12));
    scratch.keyspace.isFollowing = true;
    return scratch.keyspace.asSource(() => runSourceItems(scratch, items, 0));
  }
}

function stateOf(keyspace: Keyspace, key: string): unknown {
  const { size, producers } = (keyspace.database(0).peek(key) as Stream | undefined) ?? {};
  const receipts = [...(producers?.from(0) ?? [])].map(({ place, ...receipt }) => receipt);
  return { size, facts: producers?.facts, receipts };
}

t.test('replicas get commands of Redis 7, and no entry for a duplicate', async (t) => {
  const data = new FedDataset();
  const note = (duplicates: number, remember: string) =>
    `XACK s balsa-producers {"facts":{"duration":100,"maxSize":100,"added":1,"duplicates":${duplicates}},` +
    `"forget":[],"remember":[${remember}]} 0-0`;
  const added = ['MULTI', 'XADD s 1000000-0 f v', note(0, '["p","i","1000000-0"]'), 'EXEC'];
  t.same(data.apply('XADD s IDMP p i * f v'), added);
  t.same(data.apply('XADD s IDMP p i MAXLEN 0 * f v'), [note(1, '')]);
  t.same(data.apply('XADD s * f v'), ['XADD s 1000000-1 f v']);
});

t.test('a standby remembers exactly what its source does', async (t) => {
  const random = new Prng(SEED, 0);
  const [data, standby] = [new FedDataset(), new Standby()];
  const lines = [
    ...new Array<string>(30).fill('XADD s IDMP p# \xff"# * f v'),
    ...['XADD s IDMPAUTO p# MAXLEN 5 * f #', 'XADD s * f v', 'XADD s * f v', 'COPY s t REPLACE'],
    ...['XCFGSET s IDMP-DURATION 1 IDMP-MAXSIZE 1#', 'XCFGSET s IDMP-MAXSIZE 2', 'RENAME t s'],
  ];
  for (let step = 0; step < 3000 && t.passing(); step++) {
    data.now += random.below(80);
    const line = lines[random.below(lines.length)]?.replaceAll('#', () => `${random.below(6)}`);
    const outcome = standby.apply(data.effects(line ?? ''));
    const [theirs, ours] = [data, standby.scratch].map(({ keyspace }) =>
      JSON.stringify([stateOf(keyspace, 's'), stateOf(keyspace, 't')]),
    );
    if (outcome !== 0 || ours !== theirs) t.same([outcome, ours], [0, theirs], line);
  }
  t.same(stateOf(standby.scratch.keyspace, 's'), stateOf(data.keyspace, 's'));
});

t.test("Redis's forms: a given id always adds, and * is a duplicate", async (t) => {
  const standby = new Standby();
  for (const line of [
    'xadd s idmp p i 5-0 a 1',
    'xadd s idmp p i * a 1',
    'xadd s idmp p i maxlen = 9 LIMIT 100 6-0 a 1',
  ])
    t.equal(standby.apply(encodeCommand(line.split(' '))), 0, line);
  t.same(stateOf(standby.scratch.keyspace, 's'), {
    size: 2,
    facts: { duration: 100, maxSize: 100, added: 2, duplicates: 1 },
    receipts: [{ producer: 'p', message: 'i', id: { ms: 6, seq: 0 } }],
  });
});

t.test('at level 4 a note is an XACK, and XADD IDMP halts with the remedy', async (t) => {
  const table = wholeTable(sharedScripts, undefined, () => FOURTH_LEVEL);
  const note = Args.of(['XACK', 's', 'balsa-producers {}', '0-0']);
  t.match(readSourceItem(table, note), { command: { name: 'xack' } });
  const add = Args.of('XADD s IDMP p i 5-0 a 1'.split(' '));
  t.match(readSourceItem(table, add), { text: /needs feature level 5/ });
});

t.test('a damaged note is refused or applied, and never throws', async (t) => {
  const random = new Prng(SEED, 1);
  const facts = { duration: 1, maxSize: 2, added: 3, duplicates: 4 };
  const good = JSON.stringify({ facts, forget: [['p', 'i']], remember: [['p', 'j', '1-1']] });
  const standby = new Standby();
  standby.apply(encodeCommand(['XADD', 's', '1', 'a', '1']));
  const outcomes = new Set<number | string>();
  for (let round = 0; round < 3000; round++) {
    const at = random.below(good.length);
    const piece = ['', '0', '-', '"', '[', '],[', 'null', '\\u0100', '1e99'][random.below(9)];
    const note = good.slice(0, at) + piece + good.slice(at + random.below(12));
    outcomes.add(standby.apply(encodeCommand(['XACK', 's', `balsa-producers ${note}`, '0-0'])));
  }
  t.same([...outcomes].sort(), [0, 'ERR malformed note about the producers of a stream']);
});
