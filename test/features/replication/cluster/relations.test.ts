import t from 'tap';
import { cursorText } from '../../../../src/features/replication/cluster/cursor.ts';
import {
  impliedRelation,
  partsOf,
  relationToCluster,
} from '../../../../src/features/replication/cluster/relations.ts';

/** A position in the feeds of these groups. */
function positionIn(groups: string, more = {}, prefix = 'ba15a') {
  const places = [...groups].map((group) => ({
    group,
    id: prefix + group,
    offset: 1,
    defines: false,
    moved: [4],
  }));
  return {
    id: 'merged',
    offset: 9,
    cursor: cursorText({ consumer: 'c', time: 0, places, ...more }),
  };
}

const relation = (position, answers, missed = []) =>
  relationToCluster(position, new Map(Object.entries(answers)), missed);

t.test('a position has a part for each group of its cursor, or is one itself', async (t) => {
  const plain = { id: 'ba15a', offset: 9 };
  t.same(
    [partsOf(undefined), partsOf(plain), partsOf({ ...plain, cursor: 'malformed' })],
    [[], [plain], []],
  );
  t.same(partsOf(positionIn('a')), [{ group: 'a', id: 'ba15aa', offset: 4 }]);
});

t.test('each group judges its own part, and the worst part counts', async (t) => {
  const judged = (ofA, ofB) =>
    relation(positionIn('ab'), { a: [ofA, 'behind'], b: ['behind', ofB] });
  t.equal(judged('behind', 'behind'), 'behind');
  t.equal(judged('behind', 'ahead'), 'ahead');
  t.equal(judged('forked', 'ahead'), 'forked');
  t.equal(judged('behind', null), undefined);
  t.equal(relation(undefined, {}), undefined);
});

t.test('the part of a group that is gone counts by the best answer', async (t) => {
  t.equal(relation(positionIn('c'), { a: ['forked'], b: ['behind'] }), 'behind');
});

t.test('a move that was missed since the copy was made is a fork', async (t) => {
  const position = positionIn('a', { missedMoves: [3] });
  t.equal(relation(position, { a: ['behind'] }, [3]), 'behind');
  t.equal(relation(position, { a: ['behind'] }, [7, 3]), 'forked');
  t.equal(relation(position, { a: ['ahead'] }, [7]), 'ahead');
});

t.test(
  'a source that says nothing about a position which it must have issued has forked',
  async (t) => {
    const file = positionIn('ab');
    t.equal(impliedRelation(positionIn('a'), file), 'forked');
    t.equal(impliedRelation(positionIn('ac'), file), 'forked');
    t.equal(impliedRelation(positionIn('c'), file), undefined);
    const places = ['ba15aa', 'old'].map((id, i) => ({
      group: 'ab'[i],
      id,
      offset: 1,
      defines: false,
      moved: [],
    }));
    t.equal(
      impliedRelation(positionIn('ab', { places }), file),
      undefined,
      'one id proves nothing',
    );
    t.equal(impliedRelation(positionIn('a', {}, 'old'), file), undefined);
    t.equal(impliedRelation({ id: 'ba15a' }, { id: 'ba15a' }), undefined, 'neither group is known');
  },
);
