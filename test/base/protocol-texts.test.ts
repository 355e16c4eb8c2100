import t from 'tap';
import * as shared from '../../src/base/protocol-texts.ts';
import { NEEDS_LEVEL_TEXT } from '../../src/commands/command-table.ts';
import { USERS_LOADING_TEXT } from '../../src/commands/connection/auth.ts';
import { ID_USED_TEXT } from '../../src/commands/raft/node.ts';
import { MALFORMED, SLOT_REFUSAL_TEXT } from '../../src/commands/slots/slot-entry.ts';
import { UNDECIDED } from '../../src/features/sharding/claims.ts';
import { LEVEL_TOO_LOW } from '../../src/features/sharding/cross-group/caller.ts';
import { clockSkewText } from '../../src/features/sharding/moves/intake.ts';
import { sortPropertyText } from '../../src/search/errors.ts';
import { JOINING } from '../../src/server/errors.ts';
import { OLDER_RELEASE_TEXT } from '../../src/server/standalone/all-nodes.ts';
import { STRANDED } from '../../src/slots/rule-changes.ts';

// Released nodes and tools match on these words. If a test here fails, restore the text in the source.

t.test(
  'the texts by which a client repeats a command or detects a witness are as released',
  async (t) => {
    t.equal(shared.TRY_AGAIN_TEXT, 'try again');
    t.equal(shared.NOT_LEADER_TEXT, 'not leader');
    t.equal(shared.TRANSFERRING_TEXT, 'leader transfer is in progress');
    t.equal(shared.ONE_VOTING_CHANGE_TEXT, 'one voting change only');
    t.equal(shared.STILL_ANSWERS_TEXT, ', and it answers: ');
    t.equal(shared.LOSES_QUORUM_TEXT, 'would lose the quorum');
    t.equal(shared.WITNESS_TEXT, 'a witness');
    t.equal(shared.IS_WITNESS_TEXT, 'this node is a witness');
  },
);

t.test("the texts that tell an outage from a script's error are as released", async (t) => {
  t.same(Object.values(shared.OUTAGE_TEXTS), [
    'a slot is locked',
    'a slot of the command',
    'slots began to move',
    'the cluster has become',
    'the groups of the command',
    'the transaction has committed',
    'not committed yet',
    'no quorum for read',
    'no reply from leader',
    'no reply from the group',
  ]);
  t.equal(shared.groupUnavailableText('g1'), 'Group g1 does not answer');
});

t.test('the texts that other nodes match on are as released', async (t) => {
  t.equal(ID_USED_TEXT, 'ERR node id has already been used');
  t.equal(JOINING.text, 'NOCLUSTER No Raft Cluster (joining now)');
  t.equal(OLDER_RELEASE_TEXT, 'older release');
  t.equal(SLOT_REFUSAL_TEXT, 'ERR Slot ');
  t.equal(UNDECIDED.text, 'TRYAGAIN this group is claiming some of these slots too');
  t.equal(MALFORMED.text, 'ERR malformed keys in a slot move');
  t.equal(clockSkewText('25', false), 'ERR its clock is 25 ms ahead of ');
  t.equal(sortPropertyText('__key'), '`__key`');
  t.equal(
    LEVEL_TOO_LOW.text,
    'CROSSSLOT commands across slots need feature level 3 in every group. Upgrade all nodes, and see raft.max-feature-level',
  );
});

t.test('the texts that balsa-admin matches on are as released', async (t) => {
  t.equal(shared.CHECK_LOG_TEXT, 'check log');
  t.equal(shared.NO_BACKUP_TEXT, 'cannot make a backup');
  t.equal(shared.UNWRITABLE_TEXT, 'cannot be written');
  t.equal(USERS_LOADING_TEXT, 'LOADING ACL users');
  t.equal(NEEDS_LEVEL_TEXT, 'needs feature level');
  t.equal(STRANDED, 'would belong to another group');
});
