import type { Timers } from '../world.ts';
import { errorResponse, type HttpRequest, type HttpResponse, textResponse } from './http.ts';

/** A restart replays the command that keeps a node busy, so liveness fails only after this many ms. */
const MAX_STANDSTILL_MS = 600_000;
/** Below the second that Kubernetes allows a probe by default. */
const READY_TIMEOUT_MS = 800;
/** Above the ten seconds that a login may wait for the users. */
export const ANSWER_TIMEOUT_MS = 12_000;
/** Requests that the server's thread has not answered, those that timed out included. */
export const MAX_FORWARDED = 128;

type Respond = (response: HttpResponse) => void;

export interface FrontSetup {
  readonly timers: Timers;
  /** Milliseconds for which the server's thread has not turned. */
  readonly standsStillFor: () => number;
  readonly forward: (request: HttpRequest, respond: Respond) => void;
}

/** Stands before the server's thread, and answers what must not wait for a long command. */
export class HttpFront {
  readonly #setup: FrontSetup;
  #forwarded = 0;
  /** Readiness probes share one question, which no other request can crowd out. Null: none is open. */
  #probes: Set<Respond> | null = null;

  constructor(setup: FrontSetup) {
    this.#setup = setup;
  }

  handle(request: HttpRequest, respond: Respond): void {
    const isGet = request.method === 'GET';
    if (isGet && request.path === '/livez') respond(this.#liveness());
    else if (isGet && request.path === '/readyz') this.#probe(request, respond);
    else this.#forward(request, respond);
  }

  #liveness(): HttpResponse {
    const still = this.#setup.standsStillFor();
    if (still < MAX_STANDSTILL_MS) return textResponse(200, 'ok');
    return textResponse(503, `the server has been stuck for ${Math.floor(still / 1000)} s`);
  }

  #probe(request: HttpRequest, respond: Respond): void {
    const isFirst = this.#probes === null;
    const probes = this.#probes ?? new Set();
    this.#probes = probes;
    const timer = this.#setup.timers.after(READY_TIMEOUT_MS, () =>
      finish(textResponse(503, `busy: no answer from the server in ${READY_TIMEOUT_MS} ms`)),
    );
    const finish: Respond = (response) => {
      timer.cancel();
      probes.delete(finish);
      respond(response);
    };
    probes.add(finish);
    if (!isFirst) return;
    this.#setup.forward(request, (response) => {
      this.#probes = null;
      for (const waiting of probes) waiting(response);
    });
  }

  #forward(request: HttpRequest, respond: Respond): void {
    const { path, method } = request;
    if (this.#forwarded >= MAX_FORWARDED) {
      respond(errorResponse(path, 503, `${MAX_FORWARDED} requests are waiting. Try again later`));
      return;
    }
    let isLate = false;
    const timer = this.#setup.timers.after(ANSWER_TIMEOUT_MS, () => {
      isLate = true;
      const outcome = method === 'GET' ? '' : '. The request may still take effect';
      const text = `The node is busy: no answer in ${ANSWER_TIMEOUT_MS / 1000} s${outcome}`;
      respond(errorResponse(path, 503, text));
    });
    this.#forwarded++;
    this.#setup.forward(request, (response) => {
      this.#forwarded--;
      timer.cancel();
      if (!isLate) respond(response);
    });
  }
}
