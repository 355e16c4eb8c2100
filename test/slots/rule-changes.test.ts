import t from 'tap';
import { slotOfKey } from '../../src/slots/key-slot.ts';
import {
  MAX_PREFIX_BYTES,
  MAX_RULES,
  MAX_SPREAD_PREFIXES,
  MAX_ZONE_BYTES,
  NO_PLACEMENT,
} from '../../src/slots/placement.ts';
import { changedRules, mayPlace, withSpread } from '../../src/slots/rule-changes.ts';

const manual = (prefix, slot = 1, more = {}) => ({ prefix, slot, ...more });
const automatic = (prefix, slot = 2) => ({ prefix, slot, isAutomatic: true });
const DATABASE = { db: 3, slot: 3 };

function added(rules, prefix, more = {}) {
  return changedRules(rules, { action: 'add', scopes: [{ prefix }], ...more });
}

t.test('a drop removes the rules that it names', async (t) => {
  t.same(changedRules([manual('a'), DATABASE], { action: 'drop', scopes: [{ db: 3 }] }), [
    manual('a'),
  ]);
});

t.test('a new rule has the slot of its name, and a repeated one changes nothing', async (t) => {
  const prefix = 'p'.repeat(MAX_PREFIX_BYTES);
  t.same(added([DATABASE, manual('a')], prefix), [
    DATABASE,
    manual('a'),
    manual(prefix, slotOfKey(prefix)),
  ]);
  t.same(added([manual('a')], 'a', { slot: 1 }), [manual('a')]);
});

t.test('only the automatic rules that a new rule overlaps give way', async (t) => {
  const rules = [automatic('ab'), automatic('c')];
  t.same(added(rules, 'a', { slot: 1 }), [automatic('c'), manual('a')]);
  t.same(added(rules, 'c'), [automatic('ab'), manual('c', 2)]);
  const named = [automatic('undefined')];
  t.same(changedRules(named, { action: 'add', scopes: [{ db: 3 }], slot: 3 }), [
    ...named,
    DATABASE,
  ]);
});

t.test('automatic rules do not count against the limit', async (t) => {
  const rules = Array.from({ length: MAX_RULES - 1 }, (_, db) => ({ db, slot: 1 }));
  t.equal(added([...rules, automatic('a')], 'b').length, MAX_RULES + 1);
});

t.test('a zone is set and removed for the rules that are named', async (t) => {
  const zone = 'z'.repeat(MAX_ZONE_BYTES);
  const homed = [manual('a', 1, { zone }), manual('b')];
  t.same(added([manual('a'), manual('b')], 'a', { zone }), homed);
  t.same(added(homed, 'a', { zone: '' }), [manual('a'), manual('b')]);
  t.equal(added(homed, 'a', { zone })[0], homed[0], 'the same zone again leaves the rule as it is');
  t.match(added(homed, 'a', { zone: `${zone}z` }), /a zone has at most/);
});

t.test('the rules of one slot cannot have different zones', async (t) => {
  const rules = [manual('a'), manual('b', 1, { zone: 'y' }), manual('c', 2)];
  t.match(
    added(rules, 'a', { zone: 'z' }),
    /slot 1 also has prefix 'b', which is homed in zone 'y'/,
  );
  t.equal(added(rules, 'c', { zone: 'z' })[2].zone, 'z');
});

t.test('a node places a prefix only over longer automatic ones', async (t) => {
  const rules = [DATABASE, manual('man'), automatic('auto')];
  const placement = { ...NO_PLACEMENT, rules, spread: ['spread'] };
  const prefixes = ['new', 'au', 'auto', 'automatic', 'ma', 'spr'];
  t.same(
    prefixes.filter((prefix) => mayPlace(placement, prefix)),
    ['new', 'au'],
  );
  t.notOk(mayPlace({ ...NO_PLACEMENT, spread: Array(MAX_SPREAD_PREFIXES).fill('x') }, 'new'));
});

t.test('dropped prefixes are remembered, and databases are not', async (t) => {
  t.same(withSpread(NO_PLACEMENT, [{ db: 1 }, { prefix: 'a' }]).spread, ['a']);
  t.equal(withSpread(NO_PLACEMENT, [{ db: 1 }]), NO_PLACEMENT);
});
