import t from 'tap';
import { checkPipelines } from './pipelines.ts';

const incr = (key, value, outcome = 'ok') => ({ kind: 'incr', key, value, outcome });
const read = (key, value) => ({ kind: 'read', key, value, outcome: 'ok' });
const at = (start, ...commands) => ({ start, end: start + 10, action: { commands } });
const names = (...history) => checkPipelines(history).map(({ name }) => name);
const WRITER = at(0, incr('a', 1), incr('b', 1));

t.test('pipelines may interleave, and an unanswered increment may have run', async (t) => {
  t.same(names(WRITER, at(0, read('a', 1), read('b', 0)), at(0, read('a', 0), read('b', 1))), []);
  t.same(names(at(0, incr('a', 0, 'unknown')), at(20, read('a', 1))), []);
});

t.test('a later command must not be seen without an earlier one', async (t) => {
  t.same(names(WRITER, at(0, read('b', 1), read('a', 0))), ['out of connection order']);
  const slow = { ...WRITER, end: 100 };
  t.same(names(slow, at(0, read('b', 1)), at(20, read('a', 0))), ['out of real-time order']);
});

t.test('increments are neither lost nor doubled', async (t) => {
  t.same(names(WRITER, at(5, incr('a', 1))), ['lost increment']);
  t.same(names(WRITER, at(0, incr('a', 0, 'failed')), at(20, read('a', 2))), ['applied twice']);
});
