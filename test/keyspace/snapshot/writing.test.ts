import t from 'tap';
import { Changes } from '../../../src/keyspace/snapshot/changes.ts';
import { Parts } from '../../../src/keyspace/snapshot/parts.ts';
import { SnapshotWriting } from '../../../src/keyspace/snapshot/writing.ts';

class EmptyParts extends Parts {
  encode(): boolean {
    return true;
  }
}

/** The parts of the next snapshot, which is given up after `most` of them. */
function write(changes: Changes, most = Number.POSITIVE_INFINITY): number[] {
  const written: number[] = [];
  const writing = new SnapshotWriting(changes, {
    put: ({ part }) => written.push(part),
    tombstone: () => {},
  });
  if (writing.step(() => written.length >= most)) writing.commit();
  else writing.abort();
  return written;
}

t.test('where many parts have changed, they are written in the order of the store', async (t) => {
  const changes = new Changes();
  const parts = new EmptyParts(changes);
  for (const part of [40, 3, 17, 0]) parts.before(part);
  t.same(write(changes), [0, 3, 17, 40]);
  t.same(write(changes), []);
});

t.test('a snapshot that is given up leaves just its parts to the next, many or few', async (t) => {
  for (const last of [40, 40_000]) {
    const changes = new Changes();
    const parts = new EmptyParts(changes);
    parts.before(20);
    write(changes);
    for (const part of [last, 3, 17, 0]) parts.before(part);
    write(changes, 2);
    write(changes, 1);
    t.same(
      write(changes).sort((a, b) => a - b),
      [0, 3, 17, last],
    );
  }
});

t.test('deleted values count until the snapshot that lacks them is complete', async (t) => {
  const changes = new Changes();
  const parts = new EmptyParts(changes);
  for (const part of [0, 1]) parts.wrote(part, { snapshot: 1, sum: 0, bytes: 500 });
  changes.died(parts);
  t.equal(changes.deadBytes, 1000);
  write(changes, 0);
  t.equal(changes.deadBytes, 1000, 'one that is given up releases nothing');
  const writing = new SnapshotWriting(changes, { put: () => 0, tombstone: () => {} });
  writing.step(() => false);
  t.equal(changes.deadBytes, 1000);
  const superseded = writing.commit();
  t.equal(changes.deadBytes, 0);
  const { id } = parts;
  Object.defineProperty(parts, 'id', { get: () => t.fail('its records keep the value alive') });
  t.same(
    [...superseded],
    [0, 1].map((part) => ({ id, part, snapshot: 1 })),
  );
});
