import { assert } from '../../../base/assert.ts';
import { Queue } from '../../../base/queue.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { NOT_SENT } from '../../../server/errors.ts';
import type { OwnSession } from '../../../server/session/own-session.ts';
import type { Done } from '../host.ts';
import type { Job, JobParts } from './job.ts';
import type { GroupAnswer, GroupPart } from './work.ts';

/** Commands of one client that may be under way in a chain. */
const MAX_WINDOW = 1024;
const CLIENT_GONE = new ErrorReply('ERR the client has disconnected');

/** Commands that were sent to one group without waiting for each other. */
interface Chain {
  readonly group: string;
  readonly id: string;
  readonly since: number;
  readonly session: OwnSession;
  /** Its commands, in order, with their answers once these have come. */
  readonly sent: Queue<{ readonly job: Job; answer: GroupAnswer | null }>;
  /** Those that have not run. */
  readonly returned: Job[];
}

/**
 * A connection's commands, in order. One that needs several groups runs alone. Writes in one group form
 * a chain: the first that does not run, such as a script with a foreign key, raises the fence of their
 * common id, so that none behind it runs either.
 */
export class Pipeline {
  readonly #parts: JobParts;
  readonly #runAlone: (job: Job, done: Done) => void;
  readonly #waiting: Queue<Job> = new Queue();
  /** Returned by a chain, the first one last. They go before those that wait. */
  readonly #repeated: Job[] = [];
  #chain: Chain | null = null;
  #isRunning = false;
  /** It closes when a chain breaks, so that a run of such scripts is not sent again and again. */
  #window = MAX_WINDOW;

  constructor(parts: JobParts, runAlone: (job: Job, done: Done) => void) {
    this.#parts = parts;
    this.#runAlone = runAlone;
  }

  add(job: Job): void {
    this.#waiting.push(job);
    this.#advance();
  }

  #advance(): void {
    while (!this.#isRunning) {
      const job = this.#repeated.at(-1) ?? this.#waiting.first;
      if (job === undefined || !this.#mayStart(job)) return;
      if (this.#repeated.pop() === undefined) this.#waiting.shift();
      const { gone, hasGivenUp } = job.pending.session;
      if (gone || hasGivenUp) this.#parts.host.later(() => job.done(gone ? CLIENT_GONE : NOT_SENT));
      else if (job.isOneEntry) this.#send(job);
      else this.#run(job);
    }
  }

  #mayStart(job: Job): boolean {
    const chain = this.#chain;
    if (chain === null) return true;
    const hasRoom = chain.returned.length === 0 && chain.sent.length < this.#window;
    return hasRoom && job.isOneEntry && job.plan.home === chain.group;
  }

  #run(job: Job): void {
    this.#isRunning = true;
    this.#runAlone(job, (reply: Reply) => {
      this.#isRunning = false;
      job.done(reply);
      this.#advance();
    });
  }

  #send(job: Job): void {
    const { cluster, host, caller } = this.#parts;
    const group = job.plan.home;
    this.#chain ??= {
      group,
      id: cluster.newId(),
      since: cluster.applied(group),
      session: host.own.borrow(),
      sent: new Queue(),
      returned: [],
    };
    const chain = this.#chain;
    const { id, since } = chain;
    const sent = { job, answer: null as GroupAnswer | null };
    chain.sent.push(sent);
    const part = job.plan.parts.get(group) as GroupPart;
    const answered = (answer: GroupAnswer): void => {
      sent.answer = answer;
      this.#settle(chain);
    };
    const call = { kind: 'decide', group, id, since, writers: [], part, mayWait: true } as const;
    caller.send(call, job.pending, answered, { chain: chain.session });
  }

  #settle(chain: Chain): void {
    for (let first = chain.sent.first; first?.answer; first = chain.sent.first) {
      chain.sent.shift();
      this.#answered(chain, first.job, first.answer);
    }
    if (chain.sent.length === 0) {
      assert(this.#chain === chain, 'a connection has one chain at a time');
      this.#chain = null;
      this.#parts.host.own.giveBack(chain.session);
      this.#repeated.push(...chain.returned.reverse());
    }
    this.#advance();
  }

  /**
   * A later write has run, or may have. An error can come from the leader alone, without an entry that raises
   * the fence. It is then too late to repeat the writes that were refused.
   */
  #failOvertaken({ returned }: Chain): void {
    if (returned[0]?.refusal?.reason !== 'error') return;
    for (const job of returned.splice(0)) {
      const error = job.refusal?.replies.find(isError) ?? NOT_SENT;
      job.done(job.replyOf({ kind: 'failed', error }));
    }
  }

  #answered(chain: Chain, job: Job, answer: GroupAnswer): void {
    const { status, reason, replies } = answer;
    if (status === 'ok' || status === 'unknown') this.#failOvertaken(chain);
    if (status === 'ok' && reason !== 'oversized') {
      this.#window = Math.min(MAX_WINDOW, this.#window + 1);
      const all = job.plan.replies(new Map([[chain.group, replies]]));
      job.done(job.replyOf({ kind: 'done', replies: all }));
    } else if (status === 'ok' || status === 'unknown') job.done(replies[0] ?? null);
    else {
      // The first goes on alone, within its time limit.
      if (status !== 'fenced' || chain.returned.length === 0) job.refusal = answer;
      chain.returned.push(job);
      this.#window = 1;
    }
  }
}
