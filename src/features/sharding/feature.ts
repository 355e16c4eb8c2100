import { ErrorReply, type Reply } from '../../resp/reply.ts';
import type { Core, Feature } from '../../server/feature.ts';
import { Groups } from './groups.ts';
import { recordMoves } from './moves/timeline.ts';
import { SlotReads } from './routing/slot-reads.ts';
import { SlotRouter } from './routing/slot-router.ts';
import { Hosting } from './witnesses/hosting.ts';
import { Leftovers } from './witnesses/leftovers.ts';
import { Placement } from './witnesses/placement.ts';

const BAD_MODE = new ErrorReply('ERR expected CHECK or PLACE');

/** Spreads the slots over several Raft groups, and runs commands across them. Other features use `groups`. */
export function sharding(core: Core): Feature & { readonly groups: Groups } {
  // Reads and waiting commands go on at the end of a turn, and must find that turn's slot map and locks.
  const early = { ...core, events: core.earlyEvents };
  const groups = new Groups(early);
  const slotReads = new SlotReads(early, groups.policy);
  const slots = new SlotRouter({ ...core, groups });
  const witnesses = hostWitnesses(core, groups);
  recordMoves(core, groups.moves);
  answerForGroup(core, groups);
  // Groups watch each other by ticks.
  core.events.memberTick.add(({ idleness }) => {
    if (groups.store.lastView !== null || witnesses.all().length > 0) idleness.stayAwake();
  });
  const { policy, links, crossGroup } = groups;
  return {
    groups,
    interceptor: slots,
    routing: { policy, links, batches: crossGroup.batches },
    services: { sharding: groups, slots, slotReads, witnesses },
  };
}

/** A group of two gets a third vote from a witness that a server of another group hosts. */
function hostWitnesses(core: Core, { store, requests }: Groups): Hosting {
  const hosting = new Hosting(core);
  const placement = new Placement(core, () => store.view?.state ?? null);
  new Leftovers(core, hosting, () => store.lastView?.state ?? null);
  requests.add('WITNESS', 'operator', 1, (args, done) => {
    const { replica } = core.node;
    if (!args.is(0, 'CHECK') && !args.is(0, 'PLACE')) done(BAD_MODE);
    else if (replica === null) done(null);
    else placement.review(replica, args.is(0, 'PLACE'), done);
  });
  return hosting;
}

/** Other groups reach this group's members through its leader: for their status, or for a command. */
function answerForGroup({ status, standalone }: Core, { requests }: Groups): void {
  const relay = (
    kind: string,
    parameters: Record<string, string>,
    done: (reply: Reply) => void,
  ): void =>
    status.answer({ kind, parameters, user: '', from: '' }, (answer) =>
      done(Buffer.from(JSON.stringify(answer), 'utf8')),
    );
  requests.add('REPORTS', 'group', 1, (_args, done) => relay('group', {}, done));
  requests.add('SERIES', 'group', 4, (args, done) => {
    const parameters = { interval: args.string(1), from: args.string(2), to: args.string(3) };
    relay('group-stats', parameters, done);
  });
  requests.add('NODES', 'group', 3, (args, done) => standalone.nodes.askForOtherGroup(args, done));
}
