import { LIMITS } from '../../../base/limits.ts';
import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import { fanOut } from '../../../client/fan-out.ts';
import type { DataCommand } from '../../../commands/command.ts';
import {
  type Detail,
  encodeHead,
  OUTCOME,
  PART_READ,
  PART_WRITE,
  type PartHead,
} from '../../../commands/cross-group/format.ts';
import { Args } from '../../../resp/args.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import { awaitsOutcome, reportOverdue } from '../../../server/proxy/client-queue.ts';
import { decoded } from '../../../server/session/decoded.ts';
import type { OwnSession } from '../../../server/session/own-session.ts';
import type { PendingReply } from '../../../server/session/session.ts';
import type { Call, Status } from '../../../slots/commit/calls.ts';
import type { GroupsHost } from '../host.ts';
import type { GroupRequest, GroupSessions } from '../keyspace/group-session.ts';
import { GROUP_GONE } from '../proxy/policy.ts';
import type { Routes } from '../slot-store.ts';
import { Contacts } from './contacts.ts';
import { ANY_INDEX } from './read-round.ts';
import { type GroupAnswer, type GroupPart, OWN_READ, type Steps, type Word } from './work.ts';

/** The share of a group's room for decisions that may wait at this node to be forgotten in one entry. */
const FORGOTTEN_SHARE = 0.01;
/** Milliseconds. A part of a younger command does not name its age, which keeps its entry short. */
const LEAST_AGE = 20;
const NO_PRIORITY: Priority = { roundTrip: 0, age: 0 };
const SENT: GroupAnswer = { status: 'ok', replies: [] };

/**
 * By this text a coordinator learns that its call has not run.
 * Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export const LEVEL_TOO_LOW: ErrorReply = new ErrorReply(
  'CROSSSLOT commands across slots need feature level 3 in every group. Upgrade all nodes, and see ' +
    'raft.max-feature-level',
);

/** Whom calls are made for: a client's command, this node, or the recovery of another's transaction. */
export type Principal = PendingReply | 'node' | 'recovery';

type PartCall = Extract<Call<GroupPart>, { part: GroupPart }>;
type Sending = Required<Pick<PartHead, 'protocol' | 'isChained' | 'isTimed' | 'roundTrip' | 'age'>>;
type Priority = Pick<Sending, 'roundTrip' | 'age'>;

interface SendOptions {
  /** The session of earlier calls that this one must follow, and run only if they have. */
  readonly chain?: OwnSession;
  /** When its command began, which gives it its place among those that wait for locks. */
  readonly startedAt?: number;
}

/** Sends the calls of the commit protocol to the leaders of the groups. */
export class Caller {
  readonly #host: GroupsHost;
  readonly #store: Routes;
  readonly #sessions: GroupSessions;
  readonly #commands: ReadonlyMap<string, DataCommand>;
  /** By home. */
  readonly #forgotten: Map<string, string[]> = new Map();
  /** Of values that this node has carried between groups. */
  lentBytes = 0;
  readonly contacts: Contacts = new Contacts();

  constructor(host: GroupsHost, store: Routes, sessions: GroupSessions) {
    this.#host = host;
    this.#store = store;
    this.#sessions = sessions;
    this.#commands = new Map(
      [PART_READ, PART_WRITE, OUTCOME].map((name) => [name, host.table.internal(name)]),
    );
    host.events.tick.add(() => {
      for (const group of this.#forgotten.keys()) this.#forget(group);
    });
  }

  run<Result>(
    flow: Steps<Result>,
    principal: Principal,
    done: (result: Result) => void,
    startedAt: number = this.#host.now(),
  ): void {
    const step = (answers: readonly GroupAnswer[]): void => {
      const next = flow.next(answers);
      if (next.done) done(next.value);
      else
        fanOut<Call<GroupPart>, GroupAnswer>(
          next.value,
          (call, answer) => this.#sendStep(call, principal, answer, startedAt),
          (results) => step([...results.values()]),
        );
    };
    step([]);
  }

  #sendStep(
    call: Call<GroupPart>,
    principal: Principal,
    done: (answer: GroupAnswer) => void,
    startedAt: number,
  ): void {
    const timeout = call.kind === 'read' ? call.part.answerTimeout : undefined;
    if (timeout === undefined) {
      this.send(call, principal, done, { startedAt });
      return;
    }
    let isLate = false;
    const timer = this.#host.world.timers.after(timeout, () => {
      isLate = true;
      done({ status: 'unknown', replies: [] });
    });
    this.send(call, 'node', (answer) => {
      timer.cancel();
      if (!isLate) done(answer);
    });
  }

  send(
    call: Call<GroupPart>,
    principal: Principal,
    done: (answer: GroupAnswer) => void,
    { chain, startedAt }: SendOptions = {},
  ): void {
    const { group } = call;
    if (call.kind === 'forget') {
      const ids = this.#forgotten.get(group) ?? [];
      this.#forgotten.set(group, ids);
      if (ids.push(call.id) >= FORGOTTEN_SHARE * LIMITS.decisions) this.#forget(group);
      done(SENT);
      return;
    }
    if (call.kind === 'abort') {
      this.#tell(group, [OUTCOME, 'abort', call.id]);
      done(SENT);
      return;
    }
    const client = typeof principal === 'string' ? null : principal;
    // Chained parts are alone in their transactions, and spare their group the work of telling its time.
    const isTimed = 'part' in call && chain === undefined && call.part.letsExpire !== true;
    const askedAt = this.#host.now();
    const words =
      'part' in call
        ? partWords(call, {
            protocol: client?.protocol ?? 2,
            isChained: chain !== undefined,
            isTimed,
            ...this.#priorityOf(call, Math.floor(askedAt - (startedAt ?? askedAt))),
          })
        : outcomeWords(call, principal);
    const command = this.#commands.get(words[0] as string) as DataCommand;
    const mayPop =
      client !== null &&
      awaitsOutcome(client) &&
      (call.kind === 'decide' || call.kind === 'commit');
    // A commit goes through even if its user has been deleted since.
    const request: GroupRequest = {
      command,
      body: encodeCommand(words),
      group,
      client,
      asNode: !('part' in call),
      patience: chain === undefined ? patienceOf(call) : 'full',
      onOverdue: mayPop ? (): void => reportOverdue(client) : undefined,
    };
    const answered = (reply: Reply): void => {
      const answer = this.#answerIn(reply);
      if (isTimed) this.#note(call, answer, askedAt);
      done(answer);
    };
    this.#sessions.send(request, answered, chain);
  }

  /** What orders the part among those that wait for locks. A log below feature level 4 never has it. */
  #priorityOf(call: PartCall, age: number): Priority {
    const { contacts } = this;
    // A group names its cluster from that level on.
    if (this.#store.routes?.group(call.group)?.cluster === undefined) return NO_PRIORITY;
    // A lock lasts for calls to its own group and to the home.
    const toHome = call.kind === 'prepare' ? contacts.roundTrip(call.home) : 0;
    const roundTrip = Math.max(contacts.roundTrip(call.group), toHome);
    return { roundTrip, age: age < LEAST_AGE ? 0 : age };
  }

  #note({ kind, group, part }: PartCall, answer: GroupAnswer, askedAt: number): void {
    const now = this.#host.now();
    const isPing = kind === 'read' && part.steps.length === 0;
    if (kind !== 'read' || isPing) this.contacts.answered(group, answer, now);
    if (answer.status === 'ok') this.contacts.took(group, now - askedAt, !isPing);
    if (answer.status === 'ok') this.contacts.toldTime(group, answer.span, askedAt, now);
  }

  #forget(group: string): void {
    this.#tell(group, [OUTCOME, 'forget', ...(this.#forgotten.get(group) ?? [])]);
    this.#forgotten.delete(group);
  }

  #tell(group: string, words: readonly string[]): void {
    const command = this.#host.table.internal(OUTCOME);
    this.#sessions.send({ command, body: encodeCommand(words), group, client: null }, () => {});
  }

  #answerIn(reply: Reply): GroupAnswer {
    if (reply === GROUP_GONE) return { status: 'moved', replies: [] };
    if (isError(reply)) return answerOfError(reply);
    const [status, detail, replies, ...values] = listIn(reply);
    const changes = new Map<string, string>();
    for (let i = 0; i < values.length; i += 2)
      changes.set(textIn(values[i]), textIn(values[i + 1]));
    for (const { length } of changes.values()) this.lentBytes += length;
    const answer = {
      status: textIn(status) as Status,
      replies: listIn(decoded(replies ?? null)),
      changes,
    };
    if (detail === '') return answer;
    const details = readPeerJson<Detail>('partDetail', textIn(detail));
    if (details instanceof Malformed)
      return answerOfError(new ErrorReply(`ERR ${details.describe("another group's answer")}`));
    if (details.hasRun === true) answer.status = 'ok';
    return Object.assign(details, answer);
  }
}

/** A plain error does not tell whether the call has run, unless its group lacks the protocol altogether. */
export function answerOfError(error: ErrorReply): GroupAnswer {
  const { text } = error;
  if (text.startsWith("ERR unknown command 'raft.") || text === LEVEL_TOO_LOW.text)
    return { status: 'refused', reason: 'error', replies: [LEVEL_TOO_LOW] };
  return { status: 'unknown', reason: 'error', replies: [error] };
}

/**
 * An attempt must not keep its locks while it waits for a group that is down, so it ends and is repeated.
 * That is no longer possible once the decision may have been made.
 */
function patienceOf({ kind }: Call<GroupPart>): NonNullable<GroupRequest['patience']> {
  if (kind === 'decide') return 'outcome';
  return kind === 'commit' ? 'full' : 'none';
}

function outcomeWords(call: Exclude<Call<GroupPart>, PartCall>, principal: Principal): Word[] {
  const { kind, id } = call;
  if (kind === 'verify') {
    const head = { call: 'read', id, mayWait: true, isShared: true } as const;
    return [PART_READ, encodeHead(head, OWN_READ.terms), '', '0'];
  }
  if (kind !== 'commit') return [OUTCOME, kind, id];
  const words = [OUTCOME, principal === 'recovery' ? 'recover' : 'commit', id, call.changes];
  if (call.time !== undefined) words.push(`${call.time}`);
  return words;
}

function headOf(call: PartCall, sending: Sending): PartHead {
  const { protocol, isChained, isTimed, roundTrip, age } = sending;
  const { isShared, timeout = 0 } = call.part;
  const isBatch = call.part.isBatch === true;
  if (call.kind === 'read') {
    const since = call.since === ANY_INDEX ? undefined : call.since;
    return {
      call: 'read',
      id: '',
      mayWait: true,
      isShared,
      since,
      isTimed,
      isBatch,
      roundTrip,
      age,
    };
  }
  if (call.kind === 'prepare') {
    const { id, home, mayWait, isRead = false } = call;
    return {
      call: 'prepare',
      id,
      mayWait,
      isShared,
      home,
      protocol,
      timeout,
      isTimed,
      isRead,
      isBatch,
      roundTrip,
      age,
    };
  }
  const { id, since, writers, mayWait } = call;
  return {
    call: 'decide',
    id,
    mayWait,
    isShared,
    since,
    writers,
    isChained,
    isTimed,
    isBatch,
    roundTrip,
    age,
  };
}

function partWords(call: PartCall, sending: Sending): (Word | Args)[] {
  const { timing } = call;
  const { terms, watches, steps, values = '' } = call.part;
  const head = headOf(call, sending);
  const name = call.kind === 'read' ? PART_READ : PART_WRITE;
  const json = encodeHead(head, timing === undefined ? terms : { ...terms, timing });
  const words: (Word | Args)[] = [name, json, values, `${watches.length}`];
  for (const { db, version, key } of watches) words.push(`${db}`, `${version}`, key);
  for (const { db, words: own } of steps) {
    if (own instanceof Args) words.push(`${db}`, `${own.count}`, own);
    else {
      words.push(`${db}`, `${own.length}`);
      for (const word of own) words.push(word);
    }
  }
  return words;
}
