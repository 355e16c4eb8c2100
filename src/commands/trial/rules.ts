import type { Keyspace } from '../../keyspace/keyspace.ts';
import { NEEDS_ENTRY, type Trial } from '../../keyspace/trial/trial.ts';
import type { CommandGroup, DataCommand } from '../command.ts';
import { publishes } from '../pubsub/publish.ts';

/** The clients' writes of these groups change nothing but keys, which a trial protects. */
const OF_KEYS: ReadonlySet<CommandGroup> = new Set([
  'string',
  'generic',
  'hash',
  'list',
  'set',
  'sorted-set',
  'stream',
  'bitmap',
  'hyperloglog',
  'geo',
  'json',
  'bf',
]);

/** Whether a client's command may run in a trial. A message or a search depends on more than the keys. */
export function mayBeTried(command: DataCommand): boolean {
  if (command.kind === 'read') return !publishes(command) && command.usesIndex === undefined;
  return (
    OF_KEYS.has(command.group) || command.runsOthers === true || command.name === 'script|load'
  );
}

/** Ends the trial of a script or a transaction unless this command of it may run. */
export function admitStep(keyspace: Keyspace, trial: Trial, command: DataCommand): void {
  // A command without keys, such as DBSIZE, would count expired ones without looking them up.
  const seesExpired = command.keys === undefined && keyspace.hasDue(trial.time);
  // An internal command may change more than keys, whatever its group.
  const isAllowed = mayBeTried(command) && !command.name.startsWith('raft.');
  if (!isAllowed || (seesExpired && !trial.isLastResort)) throw NEEDS_ENTRY;
}
