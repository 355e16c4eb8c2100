import type { PromptView } from '../../../src/status/api-data-types.ts';
import type { ClusterView } from '../../../src/status/api-types.ts';
import type { ClusterEvent } from '../../../src/status/types.ts';
import type { HttpRequest, HttpResponse } from '../../../src/world/http/http.ts';
import { pass, type Scene, scene } from '../scene.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';

export const HTTP: readonly string[] = ['--http-port', '8080'];

export function basic(user: string, password: string): { authorization: string } {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` };
}

/** Sends requests to one simulated node, and runs the simulation until they are answered. */
export class Web {
  readonly #cluster: SimCluster;
  readonly #node: SimNode;
  readonly #headers: HttpRequest['headers'];

  constructor(cluster: SimCluster, node: SimNode, headers: HttpRequest['headers'] = {}) {
    this.#cluster = cluster;
    this.#node = node;
    this.#headers = headers;
  }

  with(headers: HttpRequest['headers']): Web {
    return new Web(this.#cluster, this.#node, { ...this.#headers, ...headers });
  }

  begin(target: string, more: Partial<HttpRequest>, done: (response: HttpResponse) => void): void {
    const url = new URL(target, 'http://node');
    const request: HttpRequest = {
      method: 'GET',
      path: url.pathname,
      query: Object.fromEntries(url.searchParams),
      headers: { host: '10.0.0.1:8080', 'content-type': 'application/json', ...this.#headers },
      body: '',
      remote: { host: '10.9.9.9', port: 4711 },
      isEncrypted: false,
      certificateName: null,
      ...more,
    };
    this.#node.http?.send(request, done);
  }

  send(target: string, more: Partial<HttpRequest> = {}): HttpResponse {
    const responses: HttpResponse[] = [];
    this.begin(target, more, (response) => responses.push(response));
    this.#cluster.until(`a response to ${target}`, () => responses.length > 0);
    return responses[0] as HttpResponse;
  }

  /** Status and text. */
  get(target: string, more: Partial<HttpRequest> = {}): string {
    const { status, body } = this.send(target, more);
    return `${status} ${'text' in body ? body.text.trim() : body.kind}`;
  }

  post(name: string, body: object = {}): string {
    return this.get(`/api/v1/${name}`, { method: 'POST', body: JSON.stringify(body) });
  }

  api<T>(name: string, more: Partial<HttpRequest> = {}): T {
    const text = this.get(`/api/v1/${name}`, more);
    if (!text.startsWith('200 ')) throw new Error(text);
    return JSON.parse(text.slice(4));
  }

  call<T>(name: string, body: object): T {
    return this.api(name, { method: 'POST', body: JSON.stringify(body) });
  }

  /** Follows the cursor to the end. */
  pages<T extends { readonly cursor: string | null }>(name: string, body: object): T[] {
    const page = this.call<T>(name, body);
    const { cursor } = page;
    return cursor === null ? [page] : [page, ...this.pages<T>(name, { ...body, cursor })];
  }

  /** What the prompt prints. */
  run(command: string): string {
    return this.call<PromptView>('command', { command })
      .replies.map(({ text }) => text)
      .join('\n');
  }

  get cluster(): ClusterView {
    return this.api('cluster');
  }

  get events(): ClusterEvent[] {
    return this.api<{ items: ClusterEvent[] }>('events').items;
  }

  /** By `name{label=value,...}`. */
  get metrics(): Record<string, number> {
    const { body } = this.send('/metrics');
    if (body.kind !== 'metrics') throw new Error(JSON.stringify(body));
    const rows = body.families.flatMap(({ name, values }) =>
      values.map(({ metricName, labels, value }) => {
        const pairs = Object.entries(labels).map((pair) => pair.join('='));
        return [`${metricName ?? name}${pairs.length > 0 ? `{${pairs.join()}}` : ''}`, value];
      }),
    );
    return Object.fromEntries(rows);
  }
}

export interface WebScene extends Scene {
  readonly follower: SimNode;
  readonly third: SimNode;
  readonly atLeader: Web;
  readonly atFollower: Web;
}

/** Three settled nodes with `http-port`. */
export function webScene(options: readonly string[] = []): WebScene {
  const made = scene(1, [...HTTP, ...options]);
  const { cluster, leader } = made;
  const [follower, third] = made.followers as [SimNode, SimNode];
  pass(cluster, 1500);
  const [atLeader, atFollower] = [new Web(cluster, leader), new Web(cluster, follower)];
  return { ...made, follower, third, atLeader, atFollower };
}

export const idOf = (node: SimNode): number => node.server?.node.replica?.self ?? 0;
export const nameOf = ({ address }: SimNode): string => `${address.host}:${address.port}`;
