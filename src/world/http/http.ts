import type { TlsSettings } from '../../base/tls-settings.ts';

/**
 * An HTTP server. Connections, TLS and parsing are in a second thread, which also answers `/livez`
 * (see `front.ts`). The server's thread gets whole requests of bounded size.
 */
export interface Http {
  /** `events.ready` is called once, with null or with the reason why it cannot listen. */
  listen(at: HttpEndpoint, events: HttpEvents): HttpListener;
}

export interface HttpEndpoint {
  readonly port: number;
  /** An optional host may be missing from this machine. */
  readonly hosts: readonly { readonly host: string; readonly isOptional: boolean }[];
  /** With a certificate, clients may encrypt. */
  readonly tls: TlsSettings;
}

export interface HttpEvents {
  ready(error: Error | null): void;
  /** `respond` must be called exactly once. */
  request(request: HttpRequest, respond: (response: HttpResponse) => void): void;
}

export interface HttpListener {
  /** For later connections. */
  useTls(settings: TlsSettings): void;
  close(): void;
}

export interface HttpRequest {
  /** HEAD arrives as GET. */
  readonly method: string;
  /** Not decoded. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: string;
  readonly remote: { readonly host: string; readonly port: number };
  readonly isEncrypted: boolean;
  /** Common name of the client's certificate, which is valid; null: it has shown none. */
  readonly certificateName: string | null;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body:
    | { readonly kind: 'text' | 'json'; readonly text: string }
    | { readonly kind: 'metrics'; readonly families: readonly MetricFamily[] }
    /** A file of the console, by the request's path; 404 if there is none. */
    | { readonly kind: 'console'; readonly path: string };
}

/** A metric in the JSON form of prom-client. */
export interface MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge' | 'histogram' | 'summary';
  readonly values: readonly MetricValue[];
}

export interface MetricValue {
  /** Absent: the name of the family. */
  readonly metricName?: string;
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
}

export function textResponse(status: number, text: string): HttpResponse {
  return { status, body: { kind: 'text', text: `${text}\n` } };
}

export function jsonResponse(status: number, value: unknown): HttpResponse {
  return { status, body: { kind: 'json', text: `${JSON.stringify(value)}\n` } };
}

/** In the form that the path's successful response has. */
export function errorResponse(path: string, status: number, error: string): HttpResponse {
  return path.startsWith('/api/') ? jsonResponse(status, { error }) : textResponse(status, error);
}
