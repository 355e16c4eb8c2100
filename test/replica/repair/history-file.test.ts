import t from 'tap';
import { HistoryFile, WRITE_INTERVAL } from '../../../src/replica/repair/history-file.ts';
import { MemoryFiles } from '../../../src/world/memory-files.ts';

const LOG = { path: 'data/log', nodeId: 7, clusterId: 'c'.repeat(32) };
const PATH = 'data/log.history';
const upTo = (index) => ({ index, knownInTerm: 1, terms: [{ term: 1, first: 1, chain: 5 }] });

/** A history file that gets one more entry with each step, on files whose handles are counted. */
function start() {
  const later = [];
  const files = new MemoryFiles((callback) => later.push(callback));
  const counts = { opened: 0, closed: 0 };
  const open = files.open.bind(files);
  files.open = (path, options) => {
    const file = open(path, options);
    counts.opened++;
    file.close = () => counts.closed++;
    return file;
  };
  const create = () => new HistoryFile(files, LOG, (text) => t.fail(text));
  const file = create();
  let index = 0;
  const step = (count) => {
    for (let i = 0; i < count; i++) {
      index++;
      file.save(upTo(index), index * WRITE_INTERVAL);
      for (const callback of later.splice(0)) callback();
    }
  };
  return { files, file, counts, step, stored: () => create().read() };
}

t.test('the file is opened once between two syncs, and no handle is left', async (t) => {
  const { file, counts, step, stored } = start();
  step(100);
  t.same(counts, { opened: 4, closed: 3 });
  t.same(stored(), upTo(100));
  file.close();
  t.equal(counts.closed, counts.opened);
});

t.test('a file that is deleted while it is open is back after the next sync', async (t) => {
  const { files, step, stored } = start();
  step(10);
  files.remove(PATH);
  step(1000 / WRITE_INTERVAL);
  t.same(stored(), upTo(50));
});

t.test('a removed history starts over in a new file', async (t) => {
  const { files, file, step, stored } = start();
  step(10);
  file.remove();
  t.notOk(files.exists(PATH));
  step(1);
  t.same(stored(), upTo(11));
});
