import t from 'tap';
import { History } from './history.ts';

/** From the trail of each tag. */
const state = (trails: Record<string, string>) =>
  new Map(Object.entries(trails).map(([tag, trail]) => [tag, { text: `keys-${trail}`, trail }]));

function historyOf(...steps: [group: string, Record<string, string>, isLocked?: boolean][]) {
  const history = new History();
  for (const [group, trails, isLocked] of steps) history.add(group, state(trails), isLocked);
  return (trails: Record<string, string>) => history.whyNever(state(trails));
}

t.test('the tags of a group must be from one moment', async (t) => {
  const why = historyOf(
    ['g', { a: '', b: '' }],
    ['g', { a: '1', b: '' }],
    ['g', { a: '1', b: '2' }],
  );
  t.equal(why({ a: '1', b: '' }), null);
  t.match(why({ a: '', b: '2' }), /never had these last writes at once/);
});

t.test('the groups may be from different moments', async (t) => {
  const why = historyOf(['g', { a: '' }], ['h', { b: '' }], ['g', { a: '1' }], ['h', { b: '2' }]);
  t.equal(why({ a: '', b: '2' }), null);
});

t.test('both branches of a rollback count, and no mixture of them does', async (t) => {
  const why = historyOf(['g', { a: '' }], ['g', { a: '1' }], ['g', { a: '' }], ['g', { a: '2' }]);
  t.same([why({ a: '1' }), why({ a: '2' })], [null, null]);
  t.match(why({ a: '12' }), /never had the writes 12/);
});

t.test('a commit may overtake the writes since its lock, and no earlier ones', async (t) => {
  const why = historyOf(
    ['g', { a: '', b: '' }],
    ['g', { a: '1', b: '' }],
    ['g', { a: '1', b: '' }, true],
    ['g', { a: '12', b: '' }, true],
    ['g', { a: '12', b: '3' }],
  );
  t.equal(why({ a: '1', b: '3' }), null);
  t.not(why({ a: '', b: '3' }), null);
});

t.test(
  'a key may be gone with the commit that it has outlived, and with no other write',
  async (t) => {
    for (const isLocked of [true, false]) {
      const history = new History();
      const tags = (a, b) =>
        new Map([
          ['a', { text: a, trail: a[0] }],
          ['b', { text: b, trail: '' }],
        ]);
      history.add('g', tags('0', 'hash'));
      history.add('g', tags('0', 'hash'), isLocked);
      history.add('g', tags('0', ''), isLocked);
      history.add('g', tags('1 lease', ''));
      history.add('g', tags('1', ''));
      t.equal(history.whyNever(tags('1', 'hash')) === null, isLocked);
    }
  },
);
