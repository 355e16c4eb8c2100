import t from 'tap';
import { keysOfCommand } from '../../src/commands/slots/keys-of.ts';
import { swapRefusal } from '../../src/commands/slots/placement.ts';
import { allKeysOf, slotOfCommand } from '../../src/commands/slots/slot-of.ts';
import { wholeTable } from '../../src/commands/whole-table.ts';
import {
  MAX_SUGGESTIONS,
  SAMPLES_PER_TICK,
  Suggestions,
} from '../../src/features/sharding/placement/suggestions.ts';
import { Args } from '../../src/resp/args.ts';
import { rulesConflict } from '../../src/slots/directory.ts';
import { NO_SLOT, SEVERAL_SLOTS, slotOfKey } from '../../src/slots/key-slot.ts';
import {
  automaticRules,
  hasSameAutomaticRules,
  hasSameManualRules,
  isSamePlacement,
  MAX_RULES,
  needsFourthLevel,
  RuleTable,
} from '../../src/slots/placement.ts';
import { ALL_SLOTS } from '../../src/slots/ranges.ts';
import { changedRules, nextPlacement, WATCHED_EPOCHS } from '../../src/slots/rule-changes.ts';
import { SlotView } from '../../src/slots/slot-view.ts';
import { firstState } from '../../src/slots/state.ts';

const rules = [
  { prefix: 'q:', slot: 1 },
  { prefix: '{t}\xff', slot: 5 },
  { db: 2, slot: 2 },
  { db: 3, slot: 2 },
];
const plain = firstState('a', ALL_SLOTS);
const view = new SlotView({ ...plain, placement: nextPlacement(plain, rules) });
const table = wholeTable();
const parsed = (line) => {
  const args = Args.of(line.split(' '));
  return [table.resolveInternal(args), args];
};

t.test('a database goes before a prefix, and a prefix before a hash tag', async (t) => {
  for (const [db, key, slot = slotOfKey(key)] of [
    [0, 'q:', 1],
    [1, 'q:{b}', 1],
    [2, 'q:a', 2],
    [2, '', 2],
    [0, '{t}\xffa', 5],
    [0, 'q'],
    [0, ''],
    [0, 'qq:'],
  ]) {
    t.equal(view.slotOf(db, key), slot);
    t.equal(view.rules.slotAt(db, Buffer.from(`x${key}:`, 'latin1'), 1, 1 + key.length), slot);
  }
  t.same(
    ['q:w', 'q', '{t}', '{t}w'].map((start) => view.slotOfAll(0, start)),
    [1, NO_SLOT, NO_SLOT, slotOfKey('t')],
  );
});

t.test('each key of a command counts in its own database', async (t) => {
  for (const [db, line, slot] of [
    [0, 'MOVE b 1', 3300],
    [0, 'MOVE b 2', SEVERAL_SLOTS],
    [2, 'MOVE b 3', 2],
    [2, 'MOVE b x', 2],
    [2, 'COPY a b', 2],
    [2, 'COPY a b DB 0', SEVERAL_SLOTS],
    [0, 'raft.exec 1 2 7 a 3 2 GET b', 2],
    [2, 'raft.exec 1 0 7 a 2 2 GET a', SEVERAL_SLOTS],
  ])
    t.equal(slotOfCommand(table, ...parsed(line), view, db), slot, line);
  const keys = [
    { db: 1, key: 'a' },
    { db: 2, key: 'b' },
  ];
  t.same(keysOfCommand(...parsed('COPY a b DB 2'), 1), keys);
  t.same(allKeysOf(table, ...parsed('raft.exec 1 1 7 a 2 2 GET b'), 0), keys);
  t.same([swapRefusal(view, 0, 1), swapRefusal(view, 2, 3)], [null, null]);
  t.match(swapRefusal(view, 0, 2).text, /databases 0 and 2/);
});

t.test('rules are bounded, and never overlap', async (t) => {
  const add = (scopes, slot) => changedRules(rules, { action: 'add', scopes, slot });
  t.same(add([{ prefix: 'q:' }]), rules);
  t.match(add([{ prefix: 'q:' }], 9), /is kept in slot 1/);
  for (const prefix of ['q', 'q:a']) t.match(add([{ prefix }]), /overlaps prefix 'q:'/);
  for (const prefix of ['', 'x'.repeat(129)]) t.match(add([{ prefix }]), /1 to 128 bytes/);
  t.match(add(Array.from({ length: MAX_RULES }, (_, db) => ({ db }))), /at most 64/);
});

t.test('no shifted epoch equals one from before the change', async (t) => {
  for (const epochs of [[1], [1, 2, 5], [63, 64, 66], [2, 1_000_001]]) {
    const { epochShift } = nextPlacement({ ranges: epochs.map((epoch) => ({ epoch })) }, []);
    t.ok(epochs.every((a) => epochs.every((b) => (a + epochShift - b) % WATCHED_EPOCHS !== 0)));
  }
});

t.test('a group with older rules is linked only if it has no slots', async (t) => {
  const newer = { ...view.state, self: 'b' };
  t.match(rulesConflict(plain, newer, null), /keys of group a could be hidden/);
  t.match(rulesConflict(newer, plain, 'a'), /keys of group a could be hidden/);
  t.equal(rulesConflict(newer, plain, 'c'), null);
  t.equal(rulesConflict({ ...plain, self: 'c' }, newer, 'b'), null);
});

t.test('suggestions are sampled and bounded, and keep what is frequent', async (t) => {
  const suggestions = new Suggestions();
  const note = (...keys) => suggestions.note(keys.map((key) => ({ db: 4, key })));
  for (let i = 0; i < 100; i++) note('bull:a:1', 'bull:a:2');
  for (let i = 0; i < 100; i++) {
    suggestions.refill();
    note('queues', 'queue:a');
    note(`${i}:a`, `${i}:b`);
  }
  t.equal(suggestions.list().length, MAX_SUGGESTIONS);
  t.same(suggestions.list().slice(0, 2), [
    { prefix: 'bull:', samples: SAMPLES_PER_TICK },
    { db: 4, samples: 100 },
  ]);
});

t.test('an automatic rule goes by the hash tag, and a manual one by the name', async (t) => {
  const table = new RuleTable([
    { prefix: 'q:', slot: 1, isAutomatic: true },
    { prefix: 'm:', slot: 2 },
  ]);
  const slots = {
    'q:a': 1,
    'q:{}': 1,
    'q:{': 1,
    'x{q:a}': 1,
    'q:{a}': 15495,
    'm:{q:}': 2,
    '{m:}': slotOfKey('m:'),
    '{q}:': slotOfKey('q'),
  };
  for (const [key, slot] of Object.entries(slots))
    t.same(
      [table.slotOf(0, key), table.slotAt(0, Buffer.from(key), 0, key.length)],
      [slot, slot],
      key,
    );
});

const MANUAL = { prefix: 'm:', slot: 1 };
const AUTOMATIC = { prefix: 'a:', slot: 2, isAutomatic: true };
const placed = (...list) => ({ version: list.length, epochShift: 0, rules: list });

t.test('zones, automatic rules and spread prefixes need level 4', async (t) => {
  const all = [
    placed(MANUAL),
    placed(AUTOMATIC),
    placed({ ...MANUAL, zone: 'z' }),
    { ...placed(), spread: [] },
  ];
  t.same(
    all.map((placement) => needsFourthLevel(placement)),
    [false, true, true, true],
  );
});

t.test('manual and automatic rules are compared apart', async (t) => {
  const [manual, both, automatic] = [placed(MANUAL), placed(MANUAL, AUTOMATIC), placed(AUTOMATIC)];
  t.same(automaticRules(both), [AUTOMATIC]);
  t.same(
    [manual, automatic].map((other) => hasSameAutomaticRules(both, other)),
    [false, true],
  );
  t.same(
    [manual, automatic].map((other) => hasSameManualRules(both, other)),
    [true, false],
  );
  t.ok(hasSameManualRules(manual, both));
  t.ok(isSamePlacement(manual, placed(MANUAL)));
  t.notOk(
    hasSameManualRules(manual, { ...manual, version: 9 }),
    'below level 4 the version counts',
  );
});

t.test('a table knows the slots of its automatic rules', async (t) => {
  const tables = [[MANUAL], [MANUAL, AUTOMATIC]].map((list) => new RuleTable(list));
  t.same(
    tables.map(({ hasAutomatic }) => hasAutomatic),
    [false, true],
  );
  t.same(
    [1, 2].map((slot) => tables[1].isAutomatic(slot)),
    [false, true],
  );
});

t.test('a closing brace alone does not make the bytes before a key its hash tag', async (t) => {
  t.equal(new RuleTable([AUTOMATIC]).slotAt(0, Buffer.from('a:x}'), 2, 4), slotOfKey('x}'));
});

t.test('one rule with a zone, or with a longer prefix, is enough', async (t) => {
  const two = [
    { prefix: 'qa', slot: 1, zone: 'z' },
    { prefix: 'qbc', slot: 2 },
  ];
  t.ok(needsFourthLevel({ rules: two }));
  t.ok(new RuleTable(two).hasPrefixUnder('qb'));
});
