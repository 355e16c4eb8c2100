import { formatRanges, without } from '../../../../src/slots/ranges.ts';
import { served } from '../../../../src/slots/state.ts';
import type { Group } from '../fleet.ts';
import type { Run } from '../run.ts';

/** No other group serves a slot of this one. Called whenever its slot map changes. */
export function checkHolders(run: Run, group: Group): void {
  if (group.slots === null || group.isLost) return;
  const own = served(group.slots.state);
  for (const other of run.fleet.groups) {
    if (other === group || other.slots === null) continue;
    const both = without(own, without(own, served(other.slots.state)));
    if (both.length === 0) continue;
    run.fail('holder', `groups ${group.name} and ${other.name} both serve ${formatRanges(both)}`);
  }
}

/** A group without a slot map serves every slot, so no other may have one. */
export function checkUnsharded(run: Run): void {
  const { groups } = run.fleet;
  const other = groups.find(({ slots }) => slots !== null && served(slots.state).length > 0);
  if (other === undefined) return;
  for (const { name, slots, leader } of groups) {
    if (slots !== null || leader?.replica?.servesReads !== true) continue;
    const { founding, quarantine } = leader.server.services.sharding;
    if (leader.replica.keyspace.slots === null && !founding.isPending && !quarantine.refusal)
      run.fail('holder', `group ${name} serves all slots, also those of ${other.name}`);
  }
}
