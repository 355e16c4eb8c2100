import t from 'tap';
import { NO_SLOT, slotOfKey } from '../../src/slots/key-slot.ts';
import { SlotView } from '../../src/slots/slot-view.ts';
import { held, slots, stateWith } from './fixture.ts';

const viewOf = (fields = {}) => new SlotView(stateWith(fields));
const departure = { target: 'c', slots: [slots(10, 11)], clock: 0 };

t.test('released slots are not served, and lead to their target', async (t) => {
  const view = viewOf({ departure });
  t.same(
    [0, 10, 12].map((slot) => view.serves(slot)),
    [false, false, true],
  );
  t.same(
    [0, 10, 12].map((slot) => view.destination(slot)),
    ['a', 'c', 'b'],
  );
  t.equal(viewOf().destination(10), 'b');
});

t.test('a group is moving while slots leave or arrive', async (t) => {
  const views = [{}, { departure }, { arrivals: [{ source: 'a' }] }].map(viewOf);
  t.same(
    views.map(({ isMoving }) => isMoving),
    [false, true, true],
  );
});

t.test(
  "an orchestrator's slots are open, and served, only in the groups that it names",
  async (t) => {
    const importing = [held('b', 0, 0), held('c', 1, 1)];
    const view = viewOf({ external: { importing, migrating: [held('b', 10, 10)] } });
    t.same(
      [0, 1].map((slot) => view.serves(slot)),
      [true, false],
    );
    t.same(
      [0, 1, 10, 11].filter((slot) => view.isOpen(slot)),
      [0, 10],
    );
    t.notOk(viewOf().isOpen(0));
  },
);

t.test('a group has every key if it serves all slots, and none is migrating', async (t) => {
  const ranges = [held('b', 0, 16383)];
  const external = { importing: [], migrating: [held('b', 0, 0)] };
  const views = [{ ranges }, {}, { ranges, external }].map(viewOf);
  t.same(
    views.map(({ servesAll }) => servesAll),
    [true, false, false],
  );
});

t.test('without rules, only a hash tag gives the keys with one beginning one slot', async (t) => {
  const view = viewOf();
  t.same([view.rules, view.slotOf(0, 'key')], [null, slotOfKey('key')]);
  t.same([view.slotOfAll(0, 'a{t}'), view.slotOfAll(0, 'a')], [slotOfKey('t'), NO_SLOT]);
});

t.test('under an automatic rule, a later hash tag could lead a key elsewhere', async (t) => {
  const view = viewOf({
    placement: { version: 1, rules: [{ prefix: 'q:', slot: 1, isAutomatic: true }] },
  });
  t.same([view.slotOfAll(0, 'q:'), view.slotOfAll(0, '{q:}')], [NO_SLOT, 1]);
});

t.test('a view has the version of its placement rules', async (t) => {
  t.same([viewOf().rulesVersion, viewOf({ placement: { version: 3 } }).rulesVersion], [0, 3]);
});
