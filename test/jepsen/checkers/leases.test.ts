import t from 'tap';
import { found, operation } from './invented.ts';
import { checkLeases } from './leases.ts';

const read = (deadlines) => operation({ kind: 'read', lease: 1, deadlines }, 0);
const append = (kind, position, lease = 1) => operation({ kind, lease, position }, 0);

t.test('the keys of a lease expire together', async (t) => {
  t.same(found(checkLeases, read([5, 5]), read([-2, -2]), read(null)), []);
  t.same(found(checkLeases, read([5, -2])), ['two times in one transaction']);
});

t.test('a holder writes only before the first reaper', async (t) => {
  const others = [append('reap', 4), append('reap', 2), append('reap', null), append('use', null)];
  t.same(found(checkLeases, ...others, append('use', 1), append('use', 3, 2)), []);
  t.same(found(checkLeases, ...others, append('use', 3)), ['write under an expired lease']);
});
