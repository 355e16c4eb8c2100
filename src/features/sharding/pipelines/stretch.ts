/** Finds the commands of a pipeline that can run together: see "Pipelines" in slots/commit/SPEC.md. */
import type { DataCommand } from '../../../commands/command.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import { hasUndeclaredKeys } from '../../../commands/cross-group/confined.ts';
import { publish } from '../../../commands/pubsub/publish.ts';
import { keysOfCommand } from '../../../commands/slots/keys-of.ts';
import { isExec } from '../../../commands/transactions/exec.ts';
import { type ErrorReply, isError } from '../../../resp/reply.ts';
import { decodeCommand } from '../../../server/observe/carried.ts';
import type { ProxiedCommand } from '../../../server/proxy/client-queue.ts';
import {
  HIDES_OUTAGES,
  NO_LOOP,
  NO_TOUCH,
  STANDALONE,
  TRACK,
} from '../../../server/session/observation.ts';
import type { PendingReply } from '../../../server/session/session.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { isPlain } from '../cross-group/reach.ts';
import { isSplittable } from '../cross-group/splitting.ts';
import { type Operation, workOf } from '../cross-group/work.ts';

/** The most operations and bytes of a stretch, and of a batch. */
export const MAX_OPERATIONS = 1000;
export const MAX_BYTES: number = 1024 * 1024;
/** A transaction costs more work than single commands, so it must save so many round trips. */
const LEAST_SAVING = 2;
const MODES: number = TRACK | NO_LOOP | NO_TOUCH | STANDALONE | HIDES_OUTAGES;

/** Consecutive commands of one client. */
export interface Stretch {
  readonly commands: readonly ProxiedCommand[];
  /** For each command, its operations or the error in its arguments. */
  readonly operations: readonly (readonly Operation[] | ErrorReply)[];
  /** The slots of all its keys, with repeats. */
  readonly slots: readonly number[];
  readonly groups: ReadonlySet<string>;
  readonly bytes: number;
  readonly isWrite: boolean;
  /** What its commands would take singly. */
  readonly roundTrips: number;
  /** Stretches with the same key can share a batch. */
  readonly key: string;
}

export interface StretchContext {
  readonly table: CommandTable;
  readonly view: SlotView;
  isReachable(group: string): boolean;
}

/** Counts the round trips that commands take if each waits for those that it could overtake. */
class RoundTrips {
  count = 0;
  #destination = '';
  #hasReads = false;

  /** `group` is empty for a command with keys of several groups. */
  add(group: string, hasOneSlot: boolean, isWrite: boolean): void {
    // A command on several slots goes by the coordinator, which sends only writes without waiting.
    const destination = hasOneSlot ? group : `coordinator ${group}`;
    const mayFollow = isWrite ? !this.#hasReads : hasOneSlot;
    if (group === '') this.count += isWrite ? 2 : 1;
    else if (destination !== this.#destination || !mayFollow) this.count++;
    this.#hasReads = !isWrite;
    this.#destination = destination;
  }
}

/** Returns the stretch at the front of a client's unsent commands, or null if they are better sent singly. */
export function firstStretch(
  context: StretchContext,
  waiting: readonly ProxiedCommand[],
): Stretch | null {
  const { table, view } = context;
  const first = (waiting[0] as ProxiedCommand).pending;
  const trips = new RoundTrips();
  const groups = new Set<string>();
  const slots: number[] = [];
  const ownerOf = (slot: number): string =>
    slot < 0 ? view.state.self : (view.destination(slot) ?? '');
  const isReachable = (group: string): boolean =>
    groups.has(group) || (group !== '' && context.isReachable(group));
  let [length, bytes, isWrite] = [0, 0, false];
  for (const command of waiting) {
    if (command.goesSingly || !isAlike(command.pending, first)) break;
    const own = slotsOf(context, command);
    if (own === null || slots.length + own.length > MAX_OPERATIONS) break;
    const owners = own.map(ownerOf);
    if (!owners.every(isReachable) || bytes + command.body.length > MAX_BYTES) break;
    const isInOneGroup = owners.length === 1 || new Set(owners).size === 1;
    const hasOneSlot = own.every((slot) => slot === own[0]);
    trips.add(isInOneGroup ? (owners[0] ?? '') : '', hasOneSlot, command.isWrite);
    for (const group of owners) groups.add(group);
    for (const slot of own) slots.push(slot);
    isWrite ||= command.isWrite;
    bytes += command.body.length;
    length++;
  }
  if (trips.count < (isWrite && groups.size > 1 ? 2 : 1) + LEAST_SAVING) return null;
  const commands = waiting.slice(0, length);
  const operations = commands.map((command) => operationsOf(table, command) ?? []);
  // A leader tracks keys for one client at a time.
  const client = first.session.tracking === null ? 0 : first.session.id;
  const key = `${isWrite} ${[...groups].sort()} ${client} ${first.observation & MODES} ${first.protocol} ${first.user}`;
  return { commands, operations, slots, groups, bytes, isWrite, roundTrips: trips.count, key };
}

function isAlike(one: PendingReply, other: PendingReply): boolean {
  const hasSameModes = ((one.observation ^ other.observation) & MODES) === 0;
  return hasSameModes && one.user === other.user && one.protocol === other.protocol;
}

/** Returns the slot of each key and a negative one for a message, or null if the command does not qualify. */
function slotsOf({ table, view }: StretchContext, proxied: ProxiedCommand): number[] | null {
  const { command, slot, receiver, rulesVersion } = proxied.pending;
  if (command.kind === 'local' || receiver !== null) return null;
  if (!isExec(command.name) && !mayJoin(command)) return null;
  if (isPlain(command) && slot >= 0 && rulesVersion === view.rulesVersion) return [slot];
  const operations = operationsOf(table, proxied);
  if (operations === null || isError(operations)) return null;
  const slots: number[] = [];
  for (const one of operations) {
    if (!mayJoin(one.command) || hasUndeclaredKeys(one.command, one.args)) return null;
    const own =
      one.command.name === publish.name
        ? [-1]
        : one.keys.map(({ db, key }) => view.slotOf(db, key));
    if (own.length === 0 || (!isSplittable(one) && own.some((other) => other !== own[0])))
      return null;
    for (const other of own) slots.push(other);
  }
  // The main port refuses keys of several slots, also if a placement rule has changed meanwhile.
  const isAllowed = proxied.client.mode.isStandalone || slots.every((other) => other === slots[0]);
  return isAllowed && slots.length > 0 ? slots : null;
}

function mayJoin(command: DataCommand): boolean {
  const { kind, name, tips, runsOthers, blocking, usesIndex, isOfNode, group } = command;
  if (group === 'pubsub') return name === publish.name;
  // A write is rehearsed for its reply, so it must do the same again. XADD depends only on the time.
  if (kind === 'write' && name !== 'xadd' && tips?.includes('nondeterministic_output') === true)
    return false;
  return (
    runsOthers !== true && blocking === undefined && usesIndex === undefined && isOfNode !== true
  );
}

/** Returns null for a transaction that watches keys. */
function operationsOf(
  table: CommandTable,
  { pending, body }: ProxiedCommand,
): readonly Operation[] | ErrorReply | null {
  const command = pending.command as DataCommand;
  const args = decodeCommand(body);
  const request = command.parse(args);
  if (isError(request)) return request;
  const { db } = pending;
  const { operations, watches } = workOf(
    table,
    { db, command, args, keys: keysOfCommand(command, args, db) },
    request,
  );
  return watches === undefined || watches.length === 0 ? operations : null;
}
