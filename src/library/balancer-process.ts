import { Child } from './child.ts';
import { type Failure, unexplainedExit, withRemedy } from './failure.ts';

export interface BalancerOrder {
  /** The ports to forward new connections to, the preferred one first. */
  readonly targets: readonly number[];
  /** The nodes' `bind`. The first order opens the port on these addresses. */
  readonly bind: readonly string[];
}

export type BalancerReport =
  | { readonly kind: 'listening' }
  /** An order is in force. */
  | { readonly kind: 'routing' }
  | { readonly kind: 'failed'; readonly code: string; readonly text: string };

/** The host's side of `balancer.ts`. */
export class BalancerProcess {
  failure: Failure | null = null;
  readonly #child: Child;
  readonly port: number;
  #isListening = false;
  #unconfirmed = 0;
  #order: BalancerOrder | null = null;

  /** `changed` is called when `failure` or `isCurrent` may have changed. */
  constructor(port: number, changed: () => void) {
    this.port = port;
    const env = { NODE_EXTRA_CA_CERTS: undefined };
    this.#child = new Child('library/balancer', {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      env,
      args: [`${port}`],
    });
    this.#child.process.on('message', (report: BalancerReport) => {
      if (report.kind === 'listening') this.#isListening = true;
      else if (report.kind === 'routing') this.#unconfirmed--;
      else this.failure = withRemedy(report.code, `Cannot start: ${report.text}`);
      changed();
    });
    void this.#child.closed.then((exit) => {
      this.failure ??= unexplainedExit('The load balancer', exit, this.#child.error?.message ?? '');
      changed();
    });
  }

  /** New connections go where {@link route} last said. */
  get isCurrent(): boolean {
    return this.#isListening && this.#unconfirmed === 0;
  }

  route(order: BalancerOrder): void {
    if (order.targets.join() === this.#order?.targets.join()) return;
    this.#order = order;
    this.flush();
  }

  /** Once it is current again, it has forwarded what its clients had sent before. */
  flush(): void {
    if (this.#order === null) return;
    this.#unconfirmed++;
    this.#child.send(this.#order);
  }

  async stop(): Promise<void> {
    await this.#child.kill();
  }
}
