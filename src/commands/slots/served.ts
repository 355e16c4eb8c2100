import { SLOTS } from '../../slots/key-slot.ts';
import { served } from '../../slots/state.ts';
import { type DataCommand, dataCommand } from '../command.ts';

/**
 * What a group answers for at this moment: the keys of the selected database, then first slot, last slot
 * and epoch of each served range, with the version of the placement rules. Around another command, it shows
 * which slots that one has covered.
 */
export const servedSlots: DataCommand = dataCommand<undefined>({
  name: 'raft.served',
  kind: 'read',
  arity: 1,
  flags: ['fast'],
  group: 'raft',
  since: '0.3.0',
  summary: 'Returns the number of keys and the slots that this group serves.',
  complexity: 'O(1)',
  syntax: '',
  parse: () => undefined,
  run({ keyspace: { slots }, db }) {
    const ranges = slots === null ? [{ first: 0, last: SLOTS - 1, epoch: 0 }] : served(slots.state);
    return [
      db.servedSize,
      ...ranges.map(({ first, last, epoch }) => [first, last, epoch, slots?.rulesVersion ?? 0]),
    ];
  },
});
