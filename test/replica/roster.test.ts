import t from 'tap';
import { Roster } from '../../src/replica/roster.ts';

t.test('a new node drops its link to a caller that a snapshot shows as removed', async (t) => {
  const configuration = { members: [{ id: 1, host: 'a', port: 1, voting: true }], change: null };
  const raft = { configuration, committedConfiguration: configuration, self: 3 };
  let linked = [];
  const retain = (members) => {
    linked = members.map(({ id }) => id);
  };
  const roster = new Roster(raft, { link: () => undefined, retain });
  roster.met({ from: 2, host: 'b', port: 1 });
  t.same(linked, [1, 2]);
  roster.restore({ index: 9, configuration }, [1, 2]);
  roster.follow();
  t.same(linked, [1]);
});
