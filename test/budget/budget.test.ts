import t from 'tap';
import {
  Budget,
  DEFAULT_ENTRY_BYTES,
  entryBytesFor,
  MAX_STEPS_PER_ENTRY,
  readBytesFor,
  refusalOf,
} from '../../src/budget/budget.ts';
import { Harness } from '../commands/harness.ts';
import { Twin } from '../commands/twin-keyspaces.ts';

const MB = 1024 * 1024;

t.test('a budget is noted before it is spent, then refuses, and begins anew', async (t) => {
  let noted = 0;
  const budget = new Budget(1000, () => {
    noted++;
  });
  budget.spendBytes(250);
  t.equal(noted, 0);
  budget.spendBytes(1);
  budget.spendBytes(749);
  t.equal(noted, 1);
  t.throws(() => budget.spendBytes(1), { message: /too much memory: more than 1000 bytes/ });
  budget.begin(1000);
  budget.spendSteps(MAX_STEPS_PER_ENTRY);
  t.equal(noted, 2);
  t.throws(() => budget.spendSteps(1), { message: /too long/ });
  budget.begin(1000);
  budget.spendBytes(1000);
});

t.test('only what a budget throws becomes a reply', async (t) => {
  t.throws(() => refusalOf(new Error('a bug')), { message: 'a bug' });
});

t.test('what an entry may take depends on the heap, within bounds', async (t) => {
  t.equal(entryBytesFor(100 * MB), 32 * MB);
  t.equal(entryBytesFor(4096 * MB), 256 * MB);
  t.equal(entryBytesFor(100_000 * MB), DEFAULT_ENTRY_BYTES);
  t.equal(readBytesFor(1600 * MB), 400 * MB);
  t.equal(readBytesFor(100_000 * MB), DEFAULT_ENTRY_BYTES);
});

/** The words of EXEC as they are logged. */
function transaction(...steps: readonly (readonly string[])[]): string[] {
  return ['raft.exec', '0', ...steps.flatMap((words) => ['0', String(words.length), ...words])];
}

t.test('texts that SORT looks up are counted before they are copied', async (t) => {
  const h = new Harness();
  h.entryBytes = 32 * MB;
  h.call('SET', 'big0', 'x'.repeat(MB));
  h.call('RPUSH', 'l', ...Array.from({ length: 1200 }, () => '0'));
  const sort = ['SORT', 'l', 'BY', 'nosort', 'GET', 'big*', 'STORE', 'd'];
  t.match(h.call(...sort), { error: /^ERR .*too much memory/ });
  t.equal(h.call('EXISTS', 'd'), 0);
});

/** What a command spends on collections of ten members of this length. */
function spentOn(length: number, line: string): number {
  const twin = new Twin();
  const names = Array.from({ length: 10 }, (_, i) => String(i).padStart(length, 'm'));
  const run = (words: readonly string[]): number => {
    const outcome = twin.run(transaction(words), { steps: Infinity, bytes: Infinity });
    return Number.parseInt(outcome?.spent ?? '', 10);
  };
  for (const key of ['s', 'r']) run(['SADD', key, ...names]);
  run(['RPUSH', 'l', ...names]);
  run(['HSET', 'h', ...names.flatMap((name) => [name, '1'])]);
  for (const key of ['z', 'y']) run(['ZADD', key, ...names.flatMap((name) => ['0', name])]);
  return run(line.split(' '));
}

const THROUGH_ALL: readonly string[] = [
  ...[
    'SMEMBERS s',
    'SINTER s r',
    'SINTERCARD 2 s r',
    'SINTERSTORE d s r',
    'SUNION s r',
    'SDIFF s r',
  ],
  ...['SUNIONSTORE d s r', 'SDIFFSTORE d s r', 'SPOP s 9', 'SRANDMEMBER s 9', 'COPY s d', 'DUMP s'],
  ...[
    'HKEYS h',
    'HGETALL h',
    'COPY h d',
    'HRANDFIELD h 9',
    'LRANGE l 0 -1',
    'LPOP l 9',
    'SORT l ALPHA',
  ],
  ...[
    'ZRANGE z 0 -1',
    'ZRANGESTORE d z 0 -1',
    'ZUNION 2 z y',
    'ZUNIONSTORE d 2 z y',
    'ZINTER 2 z y',
  ],
  ...[
    'ZINTERCARD 2 z y',
    'ZINTERSTORE d 2 z y',
    'ZDIFF 2 z y',
    'ZDIFFSTORE d 2 z y',
    'ZPOPMIN z 9',
  ],
  ...['ZREMRANGEBYRANK z 0 8', 'COPY z d', 'ZRANDMEMBER z 9', 'ZMPOP 1 z MIN COUNT 9'],
];

for (const line of THROUGH_ALL) {
  t.test(`${line} is charged for the length of the members`, async (t) => {
    t.ok(spentOn(10_000, line) - spentOn(100, line) >= 9 * 9900);
  });
}

t.test('numbers of thousands of digits are charged for what it takes to add them', async (t) => {
  t.ok(spentOn(9, 'INCRBYFLOAT n 1e4000') > 100 * spentOn(9, 'STRLEN n'));
  t.ok(spentOn(9, 'HINCRBYFLOAT n f 1e-4000') > 100 * spentOn(9, 'STRLEN n'));
});

t.test('a scan in a transaction returns and costs the same after a restart', async (t) => {
  const twins = [new Twin(), new Twin()] as const;
  const names = Array.from({ length: 1000 }, (_, i) => `m${i}`);
  const limits = { steps: Infinity, bytes: Infinity };
  const spent = twins.map((twin, i) => {
    twin.run(['SADD', 's', ...names], limits);
    twin.run(['SREM', 's', ...names.slice(510)], limits);
    if (i === 1) twin.restart();
    const scans = [1, 7, 20, 50].map((count) => ['SSCAN', 's', '0', 'COUNT', String(count)]);
    return twin.run(transaction(...scans), limits);
  });
  t.strictSame(spent[0]?.reply, spent[1]?.reply);
  t.equal(spent[0]?.spent, spent[1]?.spent);
});
