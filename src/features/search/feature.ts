import { checksRights } from '../../commands/command.ts';
import { differsFromLog } from '../../commands/search/settings.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { Interceptor } from '../../server/dispatch/interceptor.ts';
import type { Route } from '../../server/dispatch/route.ts';
import type { Core, Feature } from '../../server/feature.ts';
import { EARLIER_COMMANDS, lastWait } from '../../server/session/wait.ts';
import type { Groups } from '../sharding/groups.ts';
import { Cursors } from './cursors.ts';
import { drive, isDriven } from './driver.ts';
import { Indexer, lacksIndex } from './indexer.ts';
import { searchErrors, searchIndexes, searchMemory } from './info.ts';
import { Lifetimes } from './lifetimes.ts';

/** Builds this node's search indexes, holds searches until theirs is built, and keeps cursors. */
export function search(core: Core, groups: Groups): Feature {
  const { settings } = core;
  const cursors = new Cursors(core);
  new Lifetimes({ ...core, groups, events: core.earlyEvents });
  const indexer = new Indexer(core);
  const routeDriven = drivenRoutes(core, cursors);
  const interceptor: Interceptor = {
    // A quarantined group refuses its clients. It would not refuse the commands that it ran for one.
    route: (_replica, session, task) =>
      groups.quarantine.refusal === null ? routeDriven(session, task) : null,
    admit: (replica, session, { command }, request) =>
      command.kind !== 'local' && checksRights(command)
        ? indexer.admit(replica, { command, request }, lastWait(session))
        : null,
    needsLeader: (replica, command, args, isLinearizable) =>
      // A change of the search settings may be on its way through the log.
      (isLinearizable &&
        command.usesIndex !== undefined &&
        differsFromLog(settings, replica.keyspace)) ||
      lacksIndex(replica, command, args),
  };
  const info = {
    search_indexes: searchIndexes,
    search_memory: searchMemory,
    search_warnings_and_errors: searchErrors,
  };
  return { interceptor, info, services: { cursors, indexMemory: indexesOf } };
}

/** A gateway has no indexes, but keeps the cursors of its clients as their node would. */
export function searchAtGateway(core: Core): Feature {
  const cursors = new Cursors(core);
  return { interceptor: { routeAtGateway: drivenRoutes(core, cursors) }, services: { cursors } };
}

/** Routes the commands that the client's own server runs step by step (`driver.ts`). */
function drivenRoutes(
  { own, node }: Core,
  cursors: Cursors,
): Required<Interceptor>['routeAtGateway'] {
  const driven: Route = {
    kind: 'delegate',
    run: (session, { args }) => drive({ own, cursors }, session, args),
  };
  return (session, { command, args }) => {
    if (command.group !== 'search' || session.transport.kind !== 'socket') return null;
    if (!isDriven(command, args, node.level)) return null;
    return session.pending > 0 ? EARLIER_COMMANDS : driven;
  };
}
