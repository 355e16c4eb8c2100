import { HttpFront } from '../../../src/world/http/front.ts';
import type {
  Http,
  HttpEndpoint,
  HttpEvents,
  HttpListener,
  HttpRequest,
  HttpResponse,
} from '../../../src/world/http/http.ts';
import type { Timers } from '../../../src/world/world.ts';
import type { SimMachine } from './sim-machine.ts';

/** The HTTP server of one simulated process: the real front on its second thread, without bytes. */
export class SimHttp implements Http {
  readonly #machine: SimMachine;
  readonly #timers: Timers;
  #front: HttpFront | null = null;

  /** `timers`: those of the second thread. */
  constructor(machine: SimMachine, timers: Timers) {
    this.#machine = machine;
    this.#timers = timers;
  }

  listen(_at: HttpEndpoint, events: HttpEvents): HttpListener {
    const machine = this.#machine;
    this.#front = new HttpFront({
      timers: this.#timers,
      standsStillFor: () => machine.standsStillFor,
      forward: (request, respond) =>
        machine.call(() =>
          events.request(request, (response) => machine.tellSecond(() => respond(response))),
        ),
    });
    machine.call(() => events.ready(null));
    return {
      useTls: () => {},
      close: () => {
        this.#front = null;
      },
    };
  }

  /** Nothing answers if the port is closed. */
  send(request: HttpRequest, respond: (response: HttpResponse) => void): void {
    this.#machine.tellSecond(() => this.#front?.handle(request, respond));
  }
}
