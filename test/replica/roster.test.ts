import t from 'tap';
import { Roster } from '../../src/replica/roster.ts';

const member = (id, more = {}) => ({ id, host: 'a', port: id, voting: true, ...more });
const configuration = { members: [member(1)], change: null };

function newRoster(raft) {
  const made = { linked: [] };
  const retain = (members) => {
    made.linked = members.map(({ id }) => id);
  };
  return Object.assign(made, { roster: new Roster(raft, { link: () => undefined, retain }) });
}

const removals = {
  'a snapshot': (roster) => roster.restore({ index: 9, configuration }, [1, 2]),
  'an entry': (roster) => roster.applied({ ...configuration, change: { id: 2 } }, 9),
};

for (const [what, remove] of Object.entries(removals)) {
  t.test(`a new node drops its link to a caller that ${what} shows as removed`, async (t) => {
    const made = newRoster({ configuration, committedConfiguration: configuration, self: 3 });
    made.roster.met({ from: 2, host: 'b', port: 1 });
    t.same(made.linked, [1, 2]);
    remove(made.roster);
    made.roster.follow();
    t.same(made.linked, [1]);
  });
}

t.test('a hosted witness is still called as one after its removal', async (t) => {
  const before = { members: [member(1), member(2, { isHosted: true })], change: null };
  const raft = { configuration: before, committedConfiguration: before, self: 1 };
  const { roster } = newRoster(raft);
  roster.follow();
  Object.assign(raft, { configuration, committedConfiguration: configuration });
  roster.follow();
  t.same([roster.isHosted(1), roster.isHosted(2)], [false, true]);
});

for (const greetsFirst of [true, false]) {
  t.test(`a caller keeps its link when its entry is truncated: ${greetsFirst}`, async (t) => {
    const raft = { configuration, committedConfiguration: configuration, self: 3 };
    const made = newRoster(raft);
    const greet = () => made.roster.met({ from: 2, host: 'a', port: 2 });
    if (greetsFirst) greet();
    raft.configuration = { members: [member(1), member(2)], change: null };
    made.roster.follow();
    if (!greetsFirst) greet();
    raft.configuration = configuration;
    made.roster.follow();
    t.same(made.linked, [1, 2]);
    removals['an entry'](made.roster);
    made.roster.follow();
    t.same(made.linked, [1]);
  });
}
