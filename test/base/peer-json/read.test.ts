import { readFileSync } from 'node:fs';
import t from 'tap';
import { readSlotFacts, type SlotFacts } from '../../../src/admin/cluster/survey.ts';
import { Malformed, readPeerJson, type SchemaName } from '../../../src/base/peer-json/read.ts';
import { mergeParts } from '../../../src/commands/search/merge-parts.ts';
import { ReplyWriter } from '../../../src/resp/encoder.ts';
import { isError } from '../../../src/resp/reply.ts';
import { SCHEMAS } from '../../../src/server/schemas/schemas.ts';
import { judgeCluster } from '../../../src/status/cluster-health.ts';
import { inCheckout } from '../../checkout.ts';
import { mutationsOf } from './mutations.ts';

/** What a sharded node of that release has answered to RAFT.SLOTS STATE while it followed a source. */
function recorded(release: string): string {
  return readFileSync(inCheckout(`test/base/peer-json/slot-facts-${release}.json`), 'utf8');
}

function problemIn(schema: SchemaName, text: string): string | null {
  const value = readPeerJson(schema, text);
  return value instanceof Malformed ? value.describe('it') : null;
}

t.test('the answers of earlier releases pass, also with the fields of a later one', async (t) => {
  const extend = (_key: string, value: unknown): unknown =>
    value?.constructor === Object ? { ...value, later: 'field' } : value;
  for (const text of ['0.2', '0.3'].map(recorded)) {
    const later = JSON.stringify(JSON.parse(text, extend));
    for (const schema of ['slotFacts', 'slotMapFacts', 'groupIdentity'] as const)
      t.same([problemIn(schema, text), problemIn(schema, later)], [null, null]);
  }
  t.equal(problemIn('places', '[[1, "a", 6379, "later"]]'), null);
  t.notMatch(JSON.stringify(SCHEMAS), /"additional(Properties|Items)":false/);
});

t.test('an error names the place, in one line', async (t) => {
  t.equal(problemIn('places', '[[1, "a"'), 'it is not JSON');
  t.equal(problemIn('places', '[[1.5, "a", 1]]'), 'it/0/0 must be integer');
  t.equal(
    problemIn('subscribers', '{"isWhole":true,"counts":[null]}'),
    'it/counts/0 must be array',
  );
  t.equal(problemIn('partDetail', '{"times":{"a\\r\\n":"b"}}'), 'it/times/a?? must be number');
  t.throws(() => readSlotFacts('a:1', '{}'), /a:1 has sent a malformed reply: .* property 'state'/);
});

t.test('a damaged status is refused, or can be judged', async (t) => {
  const outcomes = new Set<string>();
  for (const damaged of mutationsOf(JSON.parse(recorded('0.3')))) {
    const facts = readPeerJson<SlotFacts>('slotFacts', JSON.stringify(damaged) ?? '');
    outcomes.add(facts instanceof Malformed ? 'refused' : 'judged');
    if (facts instanceof Malformed) continue;
    const answer = { reports: [facts.status], hasAskedAll: true } as const;
    judgeCluster({ groups: [{ id: '', slots: [], nodes: [], answer }], unassigned: [] });
  }
  t.same([...outcomes], ['refused', 'judged']);
});

t.test("a group's damaged search results give a reply, and missing ones an error", async (t) => {
  const index = { name: 'i', definition: '["SCHEMA","f","TAG"]' };
  const counts = { documents: 1, failures: 0, terms: 1, records: 1, sortTexts: 0, vectorBytes: 0 };
  const rows = [['k', '#1', null, [['f', 'v']]]];
  for (const [words, sound] of [
    [['ft.info', 'i'], { ...index, counts }],
    [['ft.search', 'i', '*'], { ...index, total: 1, nearest: null, rows }],
  ] as const) {
    const merged = (...parts: unknown[]) =>
      mergeParts(
        words,
        parts.map((part) => JSON.stringify(part) ?? ''),
      );
    t.same([isError(merged(sound, sound)), isError(merged(sound, index))], [false, true]);
    for (const damaged of mutationsOf(sound)) new ReplyWriter().write(merged(damaged, damaged), 2);
  }
});
