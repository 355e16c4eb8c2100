import type { IncomingHttpHeaders } from 'node:http';
import { assert } from '../../base/assert.ts';
import { consoleFile } from './console-files.ts';
import { type HttpResponse, textResponse } from './http.ts';

/** No other page may frame, embed or sniff a response. */
const PROTECTION = {
  'cache-control': 'no-store',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
} as const;

const TYPES = { text: 'text/plain; charset=utf-8', json: 'application/json' } as const;

export interface Rendered {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** The bytes of a response. */
export async function render(
  { status, headers, body }: HttpResponse,
  asked: IncomingHttpHeaders,
): Promise<Rendered> {
  const typed = (type: string, text: string): Rendered => ({
    status,
    headers: { ...PROTECTION, 'content-type': type, ...headers },
    body: Buffer.from(text, 'utf8'),
  });
  assert(body.kind !== 'metrics', 'metrics reach this thread packed');
  if (body.kind !== 'console') return typed(TYPES[body.kind], body.text);
  const file = await consoleFile(body.path);
  if (file === undefined) return render(textResponse(404, 'Not found'), asked);
  const own = { ...PROTECTION, ...file.headers };
  if (!/\bgzip\b/.test(asked['accept-encoding'] ?? '')) {
    return { status, headers: own, body: file.plain };
  }
  return { status, headers: { ...own, 'content-encoding': 'gzip' }, body: file.compressed };
}
