import t from 'tap';
import { createLog, Salvage, sealRecord } from '../../../raftlog/index.ts';
import { Prng } from '../../../src/base/prng.ts';
import { MemoryFiles } from '../../../src/world/memory-files.ts';

/** A log of random batches, and each record with the chain before it. */
function written(random: Prng) {
  const files = new MemoryFiles((callback) => callback());
  const options = { files, path: 'log', fsync: false, preallocate: 0, microseconds: () => 0 };
  const log = createLog({ ...options, clusterId: 'c', nodeId: 1 });
  const entries = [];
  for (let batch = 0; batch < 8; batch++) {
    const [first, count, term] = [log.lastIndex + 1, 1 + random.below(4), 1 + (batch >> 1)];
    let { chain } = log;
    const pieces = Array.from({ length: count }, (_, i) => {
      const record = Buffer.alloc(32 + random.below(80), 1 + random.below(255));
      entries.push({ record, chain, span: { first: first + i, last: first + i, term } });
      chain = sealRecord(record, 0, first + i, term, 1, record.length - 32, chain);
      return record;
    });
    const bytes = Buffer.concat(pieces).length;
    const hardState = { term, vote: 1 };
    log.append({ hardState, truncateFrom: 0, first, count, pieces, bytes }, () => {});
  }
  return { files, entries, file: files.open('log', { create: false }) };
}

t.test('after any damage, exactly the records that are whole can be read', async (t) => {
  const wrong = [];
  for (let seed = 1; seed <= 1000; seed++) {
    const random = new Prng(seed, 1);
    const { files, entries, file } = written(random);
    for (let i = random.below(6); i > 0; i--) {
      const junk = Buffer.alloc(1 + random.below(i % 2 ? 2 : 200), random.below(2) * 0x52);
      file.write([junk], random.below(file.size()));
    }
    if (seed % 4 === 0) file.truncate(random.below(file.size()));
    const contents = Buffer.alloc(file.size());
    file.read(contents, 0, contents.length, 0);
    const salvage = new Salvage(files, ['log']);
    for (const { record, chain, span } of entries) {
      const read = salvage.read(span, chain, 1)?.buffer;
      if (contents.includes(record) ? !read?.equals(record) : read) wrong.push([seed, span.first]);
    }
  }
  t.same(wrong, []);
});

t.test('it tells where the log ended, and its last term and vote', async (t) => {
  const { files, entries, file } = written(new Prng(1, 1));
  const traced = { lastIndex: entries.length, lastTerm: 4 };
  file.write([Buffer.from('!')], 200);
  t.has(new Salvage(files, ['log']), { damage: 'inside', traced, hardState: { term: 4, vote: 1 } });
  file.truncate(file.size() - 1);
  const cut = new Salvage(files, ['log']);
  t.has(cut, { damage: 'at-end', traced });
  t.ok(cut.end.lastIndex < entries.length);
});
