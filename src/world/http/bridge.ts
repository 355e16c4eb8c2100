import { MessageChannel, type MessagePort, parentPort } from 'node:worker_threads';
import type { TlsSettings } from '../../base/tls-settings.ts';
import type {
  Http,
  HttpEndpoint,
  HttpEvents,
  HttpListener,
  HttpRequest,
  HttpResponse,
} from './http.ts';
import { MetricsPacker, type PackedMetrics } from './metrics-packer.ts';

/** Asks the main thread to listen. All else goes through `channel`. */
export interface HttpOrder {
  readonly kind: 'http';
  readonly at: HttpEndpoint;
  readonly channel: MessagePort;
}

export type ToFront =
  | { readonly kind: 'response'; readonly id: number; readonly response: HttpResponse }
  | { readonly kind: 'metrics'; readonly id: number; readonly metrics: PackedMetrics }
  | { readonly kind: 'tls'; readonly settings: TlsSettings };

export type FromFront =
  | { readonly kind: 'ready'; readonly problem: string | null; readonly code: string | undefined }
  | { readonly kind: 'request'; readonly id: number; readonly request: HttpRequest };

/** The server thread's end of the HTTP server, which runs in the main thread (`real-http.ts`). */
export class HttpBridge implements Http {
  listen(at: HttpEndpoint, events: HttpEvents): HttpListener {
    const { port1: near, port2: channel } = new MessageChannel();
    const tell = (message: ToFront): void => near.postMessage(message);
    const packer = new MetricsPacker();
    near.on('message', (message: FromFront) => {
      if (message.kind === 'ready') {
        const { problem, code } = message;
        events.ready(problem === null ? null : Object.assign(new Error(problem), { code }));
        return;
      }
      const { id, request } = message;
      events.request(request, (response) => {
        const { body } = response;
        if (body.kind !== 'metrics') tell({ kind: 'response', id, response });
        else tell({ kind: 'metrics', id, metrics: packer.pack(body.families) });
      });
    });
    const order: HttpOrder = { kind: 'http', at, channel };
    parentPort?.postMessage(order, [channel]);
    return {
      useTls: (settings) => tell({ kind: 'tls', settings }),
      close: () => near.close(),
    };
  }
}
