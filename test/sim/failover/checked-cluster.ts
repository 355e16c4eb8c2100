import { isError, type Reply } from '../../../src/resp/reply.ts';
import { logExcess } from '../disks/bound/log-size.ts';
import type { SimClient, Words } from '../sim-client.ts';
import { SimCluster } from '../sim-cluster.ts';

/** The error that caused it was checked when its command was queued. */
const ABORTED = 'EXECABORT Transaction discarded because of previous errors.';
const MAX_PROBLEMS = 10;

/** Whether a workload expects this error for this command. */
export type ExpectedErrors = (error: string, words: Words) => boolean;

/** The cluster of a random run. It notes divergences, unexpected errors, and logs that are too large. */
export class CheckedCluster extends SimCluster {
  readonly problems: string[] = [];
  expects: ExpectedErrors = () => false;

  constructor(...args: ConstructorParameters<typeof SimCluster>) {
    super(...args);
    for (const node of this.nodes) node.onDivergence = (report) => this.#note(report);
  }

  override client(...args: Parameters<SimCluster['client']>): SimClient {
    const client = super.client(...args);
    const send = client.send.bind(client);
    client.send = (words, done) => {
      return send(words, (outcome) => {
        if (outcome.kind === 'reply') this.#check(words, outcome.reply);
        this.#checkLogs();
        done(outcome);
      });
    };
    return client;
  }

  #check(words: Words, reply: Reply): void {
    if (Array.isArray(reply)) for (const item of reply) this.#check(words, item);
    if (!isError(reply)) return;
    const { text } = reply;
    if (text === ABORTED || this.expects(text, words) || isRefusedFault(text, words)) return;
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
