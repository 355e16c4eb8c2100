import type { GatewayService } from '../../server/node/services/gateway.ts';
import { COPIED } from '../../status/readiness.ts';
import type { MetricFamily } from '../../world/http/http.ts';
import { addAnswerers } from './answerers.ts';
import { Api } from './api.ts';
import { Durations } from './durations.ts';
import { gatewayMetrics } from './gateway-metrics.ts';
import { History } from './history.ts';
import type { HttpHost, PortHost } from './host.ts';
import { metricFamilies } from './metrics.ts';
import { probeReadiness } from './ready-probe.ts';
import type { Route } from './route.ts';

/** What the HTTP port serves. Its guards and logins are the same for a node and a gateway. */
export interface Site {
  /** The routes of the JSON API. A gateway has null here, and no console either. */
  readonly routes: ReadonlyMap<string, Route> | null;
  /** Returns the answer to every request until the server has started. */
  whyStarting(): string;
  /** `done` gets why the server should get no traffic, or null. */
  probe(done: (problem: string | null) => void): void;
  /** Calls `done` when the metrics can be read. */
  scrape(done: (read: () => MetricFamily[]) => void): void;
}

export function nodeSite(server: HttpHost): Site {
  const { peers } = server.status;
  const durations = new Durations(server);
  const api = new Api(server, peers);
  addAnswerers(server, new History(server, durations));
  return {
    routes: api.routes,
    whyStarting: () => (server.copies.refusal === null ? 'starting: reading the log' : COPIED),
    probe: (done) => probeReadiness(server, peers, done),
    scrape: (done) =>
      api.health.own((health, status) =>
        done(() => metricFamilies(server, durations, health, status)),
      ),
  };
}

export function gatewaySite(server: PortHost, gateway: GatewayService): Site {
  return {
    routes: null,
    whyStarting: () => gateway.whyNotReady() ?? 'starting',
    probe: (done) => done(gateway.whyNotReady()),
    scrape: (done) => done(() => gatewayMetrics(server, gateway)),
  };
}
