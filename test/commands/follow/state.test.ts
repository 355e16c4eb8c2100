import t from 'tap';
import {
  aliasOf,
  copiedFrom,
  followState,
  hasAnswered,
  inheritedBy,
  notedLine,
  noteLine,
  phaseOf,
  setAlias,
  setFollowState,
  voidPosition,
} from '../../../src/commands/follow/state.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { firstState } from '../../../src/slots/state.ts';

const position = { id: 'a'.repeat(40), offset: 12, db: 0 };
const STATE = { host: 'h', port: 1, attempt: 5, position, halt: null };

function following(state, level = 5): Keyspace {
  const keyspace = new Keyspace(1);
  keyspace.level = level;
  setFollowState(keyspace, state);
  return keyspace;
}

t.test('a promotion leaves no state, and an empty line no key', async (t) => {
  const keyspace = following(STATE);
  noteLine(keyspace, 'h 1');
  t.same([followState(keyspace), keyspace.isFollowing, notedLine(keyspace)], [STATE, true, 'h 1']);
  setFollowState(keyspace, null);
  noteLine(keyspace, '');
  t.same([followState(keyspace), keyspace.isFollowing, notedLine(keyspace)], [null, false, '']);
  t.equal(keyspace.programs.size, 0);
});

t.test(
  'from level 5 on, the source of a copy is remembered when the state forgets it',
  async (t) => {
    const state = { ...STATE, coverage: { groups: ['a'] } };
    const [keyspace, older] = [following(state), following(state, 4)];
    t.same(copiedFrom(keyspace), { groups: ['a'], roots: ['a'] });
    setFollowState(keyspace, { ...state, coverage: { groups: ['b'], alias: 'c' } });
    const provenance = { groups: ['c'], roots: ['b'] };
    t.same([copiedFrom(keyspace), keyspace.programs.size], [provenance, 1]);
    for (const one of [keyspace, older]) setFollowState(one, null);
    t.same([copiedFrom(keyspace), copiedFrom(older)], [provenance, null]);
  },
);

t.test('an alias needs level 5, and a server that is not sharded', async (t) => {
  const [keyspace, older] = [following(null), following(null, 4)];
  for (const one of [keyspace, older]) setAlias(one, 'other');
  t.same([aliasOf(keyspace), aliasOf(older)], ['other', undefined]);
  keyspace.setSlots(firstState('a', []));
  t.equal(aliasOf(keyspace), undefined);
});

t.test(
  'a change of slots voids the position of a standby of several groups, from level 5 on',
  async (t) => {
    const joint = { ...STATE, head: 'a' };
    const all = [following(joint), following(joint, 4), following(STATE)];
    for (const keyspace of all) voidPosition(keyspace);
    t.same(
      all.map((keyspace) => followState(keyspace).position),
      [null, position, position],
    );
    t.equal(phaseOf(all[0], followState(all[0])), 'halted');
  },
);

t.test(
  'a source has answered once a later entry than REPLICAOF has stored a position',
  async (t) => {
    const storedBy = (index, isImporting = false) => ({
      programs: { version: () => index },
      isImporting,
    });
    t.notOk(hasAnswered(storedBy(6), { ...STATE, position: null }));
    const keyspaces = [storedBy(6), storedBy(5), storedBy(5, true)];
    t.same(
      keyspaces.map((keyspace) => phaseOf(keyspace, STATE)),
      ['following', 'connecting', 'loading'],
    );
  },
);

t.test('a copy that may lack keys goes on only if the new REPLICAOF skips as well', async (t) => {
  const skipping = { ...STATE, skippedWrites: 2 };
  t.same(inheritedBy(STATE, false), { position });
  t.same(inheritedBy(skipping, true), { position, skippedWrites: 2 });
  t.same(inheritedBy(skipping, false), { position: null });
});
