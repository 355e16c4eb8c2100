import t from 'tap';
import { Journals } from './journals.ts';

const DONE = { kind: 'done', error: '', start: 0, end: 10 };

/** A write is `[key, token]`, and a read is an object with the value of each key. */
function journalsOf(...pipelines) {
  const journals = new Journals();
  for (const { sends, ...timing } of pipelines) {
    const pipeline = { commands: [], applied: 0, losses: 0 };
    for (const one of sends) {
      const result = { ...DONE, ...timing };
      if (Array.isArray(one)) {
        journals.writes.set(one[1], { key: one[0], token: one[1], pipeline, result });
        pipeline.commands.push(journals.writes.get(one[1]));
      } else {
        const value = Object.values(one);
        pipeline.commands.push({ keys: Object.keys(one), result: { ...result, value } });
      }
    }
    journals.pipelines.push(pipeline);
  }
  return journals;
}

const WRITER = {
  sends: [
    ['a', 1],
    ['b', 2],
  ],
};
const faultsOfReads = (...pipelines) => [...journalsOf(...pipelines).faultsOfReads('a')];

t.test('the last value has each acknowledged write once, and no refused one', async (t) => {
  const faults = (pipeline, value) => [...journalsOf(pipeline).faultsOf('a', value)];
  t.same(faults(WRITER, '1;'), []);
  t.match(faults(WRITER, '1;1;'), [/has run twice/]);
  t.match(faults(WRITER, null), [/is lost/]);
  t.same(faults({ ...WRITER, kind: 'unknown', error: 'timeout' }, null), []);
  t.match(faults({ ...WRITER, kind: 'refused', error: 'OOM' }, '1;'), [/although it got OOM/]);
});

t.test('the reply to a write is the length that it has given its journal', async (t) => {
  const faults = (value) => [...journalsOf({ ...WRITER, value }).faultsOf('a', '1;')];
  t.same(faults(2), []);
  t.match(faults(4), [/got the length 4, but has made it 2/]);
});

t.test('the loss of a group excuses only the pipelines that had several keys', async (t) => {
  const journals = journalsOf(WRITER, { sends: [['a', 3]] });
  journals.losses = 1;
  t.same([...journals.faultsOf('a', null)], ['write 3 to a was acknowledged, and is lost']);
});

t.test('the writes of a pipeline run in their order', async (t) => {
  const journals = journalsOf(WRITER);
  journals.ran(2);
  journals.ran(1);
  t.match([...journals.faultsOf('a', '1;')], [/has run after write 2/]);
});

t.test('a read has the writes that were acknowledged before it', async (t) => {
  t.same(faultsOfReads(WRITER, { sends: [{ a: null }], start: 9 }), []);
  t.match(faultsOfReads(WRITER, { sends: [{ a: null }], start: 11 }), [/lacks write 1/]);
});

t.test('a read keeps its place among the writes of its pipeline', async (t) => {
  t.same(faultsOfReads({ sends: [{ a: null }, ['a', 1], { a: '1;' }] }), []);
  t.match(faultsOfReads({ sends: [['a', 1], { a: null }] }), [/lacks write 1/]);
  t.match(faultsOfReads({ sends: [{ a: '1;' }, ['a', 1]] }), [/which follows it/]);
});

t.test('a pipeline that has seen a write sees the ones before it', async (t) => {
  t.same(faultsOfReads(WRITER, { sends: [{ a: null }, { b: '2;' }] }), []);
  t.match(faultsOfReads(WRITER, { sends: [{ b: '2;' }, { a: null }] }), [/lacks write 1/]);
  t.match(faultsOfReads(WRITER, { sends: [{ a: null, b: '2;' }] }), [/lacks write 1/]);
});
