import { LOG_HANGS } from '../../../src/replica/log-space.ts';
import { isError, type Reply } from '../../../src/resp/reply.ts';
import { logExcess } from '../disks/bound/log-size.ts';
import type { SimClient, Words } from '../sim-client.ts';
import { SimCluster } from '../sim-cluster.ts';
import type { Trouble } from './trouble.ts';

/** What crashes, partitions and elections can make of a command that is under way meanwhile. */
const FROM_FAULTS =
  /^(EXECABORT Transaction discarded because of: )?(TIMEOUT|CLUSTERDOWN|NOTLEADER|LOADING) /;
/** During a transfer, if commands are not held or have been for too long. */
const TRANSFERRING = 'ERR leader transfer is in progress';
/** From a leader whose disk hangs for longer than commands are held, until it has handed over. */
const HANGS = LOG_HANGS.text;
/** The error that caused it was checked when its command was queued. */
const ABORTED = 'EXECABORT Transaction discarded because of previous errors.';
const MAX_PROBLEMS = 10;

/** Whether a workload expects this error for this command. */
export type ExpectedErrors = (error: string, words: Words) => boolean;

/** The cluster of a random run. It notes divergences, unexpected errors, and logs that are too large. */
export class CheckedCluster extends SimCluster {
  readonly problems: string[] = [];
  /** Besides the errors that faults cause. */
  expects: ExpectedErrors = () => false;
  /** Tells when there were faults. Without it, none excuses an error. */
  trouble: Trouble | null = null;

  constructor(...args: ConstructorParameters<typeof SimCluster>) {
    super(...args);
    for (const node of this.nodes) node.onDivergence = (report) => this.#note(report);
  }

  override client(...args: Parameters<SimCluster['client']>): SimClient {
    const client = super.client(...args);
    const send = client.send.bind(client);
    client.send = (words, done) => {
      const sentAt = this.simulation.now;
      return send(words, (outcome) => {
        if (outcome.kind === 'reply') this.#check(words, outcome.reply, sentAt);
        this.#checkLogs();
        done(outcome);
      });
    };
    return client;
  }

  #check(words: Words, reply: Reply, sentAt: number): void {
    if (Array.isArray(reply)) for (const item of reply) this.#check(words, item, sentAt);
    if (!isError(reply)) return;
    const { text } = reply;
    if (text === ABORTED || this.expects(text, words) || isRefusedFault(text, words)) return;
    const redirects = this.nodes.some(({ server }) => server?.settings.raftFollowerProxy === false);
    const isOfFault =
      FROM_FAULTS.test(text) ||
      text === TRANSFERRING ||
      text.endsWith(HANGS) ||
      (redirects && text.startsWith('MOVED '));
    if (isOfFault && this.trouble?.wasThereSince(sentAt) === true) return;
    this.#note(
      `unexpected error: ${text}, for ${words.join(' ').replace(/\s+/g, ' ').slice(0, 200)}`,
    );
  }

  #checkLogs(): void {
    for (const node of this.nodes) {
      const excess = logExcess(node);
      if (excess !== null) this.#note(excess);
    }
  }

  #note(problem: string): void {
    if (this.problems.length < MAX_PROBLEMS) this.problems.push(problem);
  }
}

/** Faults ask for transfers, snapshots and changes of members at any moment, also at a bad one. */
function isRefusedFault(error: string, [name]: Words): boolean {
  return (
    String(name).startsWith('RAFT.') && !/^ERR (internal|unknown|syntax|wrong number)/.test(error)
  );
}
