import { assert } from '../../../base/assert.ts';
import { outcomeOf } from '../../../client/errors.ts';
import { fanOut } from '../../../client/fan-out.ts';
import { readCursor } from '../../../commands/scan-options.ts';
import { servedSlots } from '../../../commands/slots/served.ts';
import { slotOfCursor, slotScan } from '../../../commands/slots/slot-scan.ts';
import type { Args } from '../../../resp/args.ts';
import { encodeArgs, encodeCommand } from '../../../resp/command-encoder.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { listIn } from '../../../resp/reply-parts.ts';
import { decodeCommand } from '../../../server/observe/carried.ts';
import type { Destination, ProxiedCommand } from '../../../server/proxy/client-queue.ts';
import type { PendingReply } from '../../../server/session/session.ts';
import { SLOTS } from '../../../slots/key-slot.ts';
import {
  ALL_SLOTS,
  countSlots,
  formatRanges,
  type SlotRange,
  within,
  without,
} from '../../../slots/ranges.ts';
import type { EpochRange } from '../../../slots/state.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { Routes } from '../slot-store.ts';
import type { GroupSessions, Step } from './group-session.ts';
import { type Part, type Policy, policyOf } from './merging.ts';

/** Milliseconds between two attempts while slots change hands. */
const RETRY_DELAY = 10;
/** Rules that still differ after so many attempts are those of a restored group, and move no keys. */
const MAX_RESTARTS = 10;
const SERVED: Step = { command: servedSlots, body: encodeCommand([servedSlots.name]) };
const TOO_OLD = new ErrorReply(
  'ERR a group of this cluster runs an older release. Upgrade all nodes',
);

export interface AllGroupsParts {
  readonly host: GroupsHost;
  readonly store: Routes;
  readonly sessions: GroupSessions;
  /** Milliseconds after which no new attempt begins. */
  readonly timeout: number;
}

/** Takes a client's commands about all keys from the proxy, one at a time. */
export function allGroupsDestination(
  parts: Omit<AllGroupsParts, 'timeout'>,
  calls: Pick<AllGroupsParts, 'timeout'>,
): Destination {
  return {
    accepts: ({ queue }) => queue.sent === 0,
    send: (command) =>
      runInAllGroups({ ...parts, timeout: calls.timeout }, command, (reply) =>
        parts.host.proxy.finish(command, reply),
      ),
  };
}

/** Runs a command about all keys. `done` is never called at once. */
export function runInAllGroups(
  parts: AllGroupsParts,
  { pending, body }: ProxiedCommand,
  done: Done,
): void {
  const { command } = pending;
  const policy = policyOf(command);
  assert(policy !== null && command.kind !== 'local', 'the command is about all keys');
  const args = decodeCommand(body);
  const request = command.parse(args);
  if (isError(request)) parts.host.later(() => done(request));
  else new AllGroupsCommand(parts, pending, done).start(policy, args);
}

/** What one group has answered, and for which slots. */
interface Answer extends Part {
  readonly slots: readonly SlotRange[];
  /** Other slots have come or gone meanwhile, so the reply may cover them too. */
  readonly mayCoverMore: boolean;
}

/**
 * One command about all keys, on its way to all groups. Slots may change hands meanwhile, and this node's map
 * may be old. So each group says before and after which slots it serves, and the client is answered only
 * when every slot is accounted for.
 */
class AllGroupsCommand {
  readonly #parts: AllGroupsParts;
  readonly #pending: PendingReply;
  readonly #done: Done;
  readonly #deadline: number;
  #answers: Answer[] = [];
  #hasWritten = false;
  /** The versions of the placement rules under which the groups have answered. */
  readonly #versions: Set<Reply> = new Set();
  #restarts = 0;
  #missing: readonly SlotRange[] = ALL_SLOTS;

  constructor(parts: AllGroupsParts, pending: PendingReply, done: Done) {
    this.#parts = parts;
    this.#pending = pending;
    this.#done = done;
    this.#deadline = parts.host.now() + Math.max(parts.timeout, pending.session.outageHold);
  }

  start(policy: Policy | 'scan', args: Args): void {
    const { command } = this.#pending;
    if (policy !== 'scan' && command.kind !== 'local') {
      this.#attempt(policy, { command, body: encodeArgs(args) });
      return;
    }
    const body = encodeCommand([slotScan.name, ...args.strings().slice(1)]);
    this.#scan(slotOfCursor(Number(readCursor(args, 1))), { command: slotScan, body });
  }

  #scan(slot: number, step: Step): void {
    const group = this.#parts.store.routes?.destination(slot);
    const retry = (): void =>
      this.#retry([{ first: slot, last: slot }], () => this.#scan(slot, step));
    if (group === undefined) retry();
    else
      this.#parts.sessions.runAll(this.#pending, { group, steps: [step] }, ([reply = null]) => {
        if (reply === null || (isError(reply) && !this.#holdsSlots(group))) retry();
        else this.#finish(reply);
      });
  }

  /** A write waits until all its groups answer, so that it seldom runs in part, or twice in one group. */
  #attempt(policy: Policy, step: Step): void {
    const again = (missing: readonly SlotRange[]): void =>
      this.#retry(missing, () => this.#attempt(policy, step));
    const run = (): void => {
      this.#ask([SERVED, step, SERVED], (answers, missing) => {
        if (
          this.#versions.size > 1 &&
          step.command.kind === 'read' &&
          this.#restarts++ < MAX_RESTARTS
        ) {
          // New rules may have taken keys from one group to another between their answers.
          this.#versions.clear();
          this.#answers = [];
          this.#missing = ALL_SLOTS;
          return again(ALL_SLOTS);
        }
        const isOverlapping =
          answers.some(({ mayCoverMore }) => mayCoverMore) ||
          countSlots(answers.flatMap(({ slots }) => slots)) > SLOTS;
        if (policy.isExact && (missing.length > 0 || isOverlapping)) return again(missing);
        this.#answers = [...this.#answers, ...answers];
        this.#missing = missing;
        if (missing.length > 0) return again(missing);
        this.#finish(policy.merge(this.#answers, this.#parts.host.world.random.uint32() / 2 ** 32));
      });
    };
    if (step.command.kind === 'read') run();
    else this.#ask([SERVED], (_answers, missing) => (missing.length > 0 ? again(missing) : run()));
  }

  /** Asks the groups that have missing slots. `then` also gets the slots that none has served throughout. */
  #ask(
    steps: readonly Step[],
    then: (answers: Answer[], missing: readonly SlotRange[]) => void,
  ): void {
    const ask = (group: string, answer: (replies: readonly Reply[]) => void): void =>
      this.#parts.sessions.runAll(this.#pending, { group, steps }, answer);
    fanOut(this.#holders(this.#missing), ask, (results) => {
      const isWrite = steps[1]?.command.kind === 'write';
      this.#hasWritten ||=
        isWrite && [...results.values()].some(([, reply = null]) => !isError(reply));
      // One group's refusal must not hide that another may have run it.
      const unknown = [...results.values()].flat().find(isUnknownOutcome);
      if (isWrite && unknown !== undefined) return this.#finish(unknown);
      const answers: Answer[] = [];
      let missing = this.#missing;
      for (const [group, replies] of results) {
        const error = replies.find(isError);
        if (error !== undefined && this.#holdsSlots(group)) return this.#finish(error);
        if (error !== undefined) continue;
        for (const served of [replies[0], replies.at(-1)]) {
          const version = listIn(listIn(served)[1])[3];
          if (version !== undefined) this.#versions.add(version);
        }
        const answer = answerIn(replies);
        answers.push(answer);
        missing = without(missing, answer.slots);
      }
      then(answers, missing);
    });
  }

  #holders(slots: readonly SlotRange[]): string[] {
    const state = this.#parts.store.routes?.state;
    const groups = within(state?.ranges ?? [], slots).map(({ group }) => group);
    const departure = state?.departure ?? null;
    if (departure !== null && within(departure.slots, slots).length > 0)
      groups.push(departure.target);
    return [...new Set(groups)];
  }

  #holdsSlots(group: string): boolean {
    return this.#holders(ALL_SLOTS).includes(group);
  }

  #retry(missing: readonly SlotRange[], again: () => void): void {
    const { host } = this.#parts;
    if (host.now() < this.#deadline && !this.#pending.session.gone && !host.lifecycle.isStopping)
      host.world.timers.after(RETRY_DELAY, again);
    else
      this.#finish(
        new ErrorReply(`CLUSTERDOWN Hash slots ${formatRanges(missing)} are not served`),
      );
  }

  readonly #finish: Done = (reply) => {
    const isUnknown = isError(reply) && reply.text.startsWith("ERR unknown command 'raft.");
    this.#done(isUnknown ? TOO_OLD : this.#inPart(reply));
    this.#parts.host.touch();
  };

  /** Other errors promise that nothing has run. */
  #inPart(reply: Reply): Reply {
    if (!this.#hasWritten || !isError(reply) || isUnknownOutcome(reply)) return reply;
    return new ErrorReply(`TIMEOUT the command has run in only some groups: ${reply.text}`);
  }
}

function isUnknownOutcome(reply: Reply): boolean {
  return isError(reply) && outcomeOf(reply) === 'unknown';
}

function answerIn(replies: readonly Reply[]): Answer {
  const [before, after] = [replies[0], replies.at(-1)].map(rangesIn) as [
    EpochRange[],
    EpochRange[],
  ];
  // A slot that has left and come back has a higher epoch.
  const slots = before.flatMap((range) =>
    within(
      [range],
      after.filter(({ epoch }) => epoch === range.epoch),
    ),
  );
  const mayCoverMore = Math.max(countSlots(before), countSlots(after)) > countSlots(slots);
  return { reply: replies[1] ?? null, keys: Number(listIn(replies[0])[0]), slots, mayCoverMore };
}

function rangesIn(reply: Reply | undefined): EpochRange[] {
  return listIn(reply)
    .slice(1)
    .map((range) => {
      const [first = 0, last = 0, epoch = 0] = listIn(range).map(Number);
      return { first, last, epoch };
    });
}
