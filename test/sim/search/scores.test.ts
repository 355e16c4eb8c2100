import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Harness } from '../../commands/harness.ts';
import { dataset, INDEX } from '../../conformance/search/dataset.ts';
import { randomOptions, randomQuery } from '../../conformance/search/queries.ts';
import { exec, pipeline, threeGroups } from '../cross-group/three-groups.ts';

/** Groups have no common order of writes, so documents with equal scores may come in another order. */
function byKey(reply) {
  if (!Array.isArray(reply)) return 'error';
  const rows = Array.from({ length: (reply.length - 1) / 3 }, (_, i) =>
    reply.slice(3 * i + 1, 3 * i + 4),
  );
  return [reply[0], rows.sort(([a], [b]) => (a < b ? -1 : 1))];
}

function filled(seed: number, documents: number) {
  const groups = threeGroups(seed);
  const one = new Harness();
  const commands = dataset(new Prng(seed, 0), documents);
  pipeline(groups.connect(), commands);
  for (const words of commands) one.call(...words);
  return { ...groups, one };
}

t.test('three groups give the scores of one to the last bit, also while slots move', async (t) => {
  const { s, connect, one } = filled(5, 120);
  const random = new Prng(5, 1);
  const clients = [connect(), connect(s.leader(1), 6379)];
  for (let i = 0; i < 80; i++) {
    if (i === 9) connect(s.leader(0)).send('RAFT.SLOTS', 'MOVE', s.id(2), '0-3000');
    const { text, options } = randomQuery(random);
    const words = ['FT.SEARCH', INDEX, text, ...options, ...randomOptions(random)];
    deepStrictEqual(
      [words, byKey(clients[i % 2].call(...words))],
      [words, byKey(one.call(...words))],
    );
  }
  t.ok(s.view(s.leader(2)).serves(0), 'slots have moved');
  const best = ['FT.SEARCH', INDEX, 'running|light', 'NOCONTENT', 'LIMIT', '1', '3'];
  t.same(clients[0].call(...best), one.call(...best), 'the page is the same without WITHSCORES');
  t.same(
    exec(clients[0], ['SET', 'x', '1'], [...best, 'WITHSCORES'])[1],
    one.call(...best, 'WITHSCORES'),
  );
  t.same(clients[1].call('FT.TAGVALS', INDEX, 'tags'), one.call('FT.TAGVALS', INDEX, 'tags'));
  clients[0].call('HSET', 'd:7', 'price', 'free');
  t.match(
    clients[1].call('FT.INFO', INDEX).join(' '),
    /numeric value: 'free',last indexing error key,d:7/,
  );
});

t.test('the scores that a client sees during writes are those of one moment', async (t) => {
  const { s, connect, one } = filled(6, 20);
  const search = [
    'FT.SEARCH',
    INDEX,
    'run',
    'WITHSCORES',
    'RETURN',
    '1',
    'note',
    'LIMIT',
    '0',
    '999',
  ];
  const [reader, writer] = [connect(), connect(s.leader(2))];
  const moments = [JSON.stringify(byKey(one.call(...search)))];
  const seen = new Set();
  for (let i = 0; i < 30; i++) {
    // No match has these words, but they change the number and the average length of documents.
    const write = ['HSET', `d:new${i}`, 'body', 'other words'];
    one.call(...write);
    moments.push(JSON.stringify(byKey(one.call(...search))));
    writer.send(...write);
    seen.add(moments.indexOf(JSON.stringify(byKey(reader.call(...search)))));
  }
  t.notOk(seen.has(-1));
  t.ok(seen.size > 10);
});
