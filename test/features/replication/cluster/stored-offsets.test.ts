import t from 'tap';
import { StoredOffsets } from '../../../../src/features/replication/cluster/stored-offsets.ts';

const FEED = {};
const at = (offset, isOfCluster = false) => ({ offset, isOfCluster });

t.test('a report counts for two seconds, which only one that is as far renews', async (t) => {
  let now = 0;
  const stored = new StoredOffsets(() => now);
  for (const name of ['renewed', 'older']) stored.note(FEED, name, at(5));
  now = 1999;
  stored.note(FEED, 'renewed', at(5));
  stored.note(FEED, 'older', at(4));
  t.same(stored.list(FEED, false), [
    ['renewed', 5],
    ['older', 5],
  ]);
  now = 2000;
  t.same(stored.list(FEED, false), [['renewed', 5]]);
});

t.test('a report counts only for its feed and its kind of copy', async (t) => {
  const stored = new StoredOffsets(() => 0);
  stored.note(FEED, 'replica', at(5));
  stored.note(FEED, 'standby', at(6, true));
  t.same(stored.list(FEED, true), [['standby', 6]]);
  stored.forget('replica');
  t.same(stored.list(FEED, false), []);
  t.same(stored.list({}, true), []);
});

t.test('beyond 1024 copies only the known ones are noted', async (t) => {
  const stored = new StoredOffsets(() => 0);
  for (let i = 0; i < 1024; i++) stored.note(FEED, `${i}`, at(1));
  t.same(
    ['1023', 'new'].map((name) => stored.note(FEED, name, at(2))),
    [true, false],
  );
});
