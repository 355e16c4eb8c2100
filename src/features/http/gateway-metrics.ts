import type { GatewayService } from '../../server/node/services/gateway.ts';
import type { MetricFamily } from '../../world/http/http.ts';
import type { PortHost } from './host.ts';
import { infoMetrics } from './info-metrics.ts';
import { counter, gauge } from './metric-families.ts';
import { servingMetrics } from './metrics.ts';
import { redisServingMetrics } from './redis-metrics.ts';

/** Of the metrics that are fields of INFO, these describe a gateway's own clients. */
const OF_CLIENTS = /^redis_(pubsub|evicted_clients|process_id)/;

/** Returns all of a gateway's `/metrics`. They are read without asking the cluster. */
export function gatewayMetrics(server: PortHost, gateway: GatewayService): MetricFamily[] {
  const status = { ...server.status.read(), notReady: gateway.whyNotReady() };
  const { resent, recovered } = status.proxy;
  const { version } = status.server;
  const fields = infoMetrics(server.dataPort.infoFields(['server', 'stats']));
  const links = gateway.links().map(({ group, failure }) => [{ group }, failure === null] as const);
  return [
    ...redisServingMetrics(server, status),
    ...fields.filter(({ name }) => OF_CLIENTS.test(name)),
    ...servingMetrics(status),
    gauge('balsa_gateway_info', 'Release of the gateway.', [[{ version }, 1]]),
    gauge('balsa_gateway_link_up', "Whether the link to a group's leader is up.", links),
    counter('balsa_gateway_resent_commands_total', 'Sent again, as they had not run.', resent),
    counter('balsa_gateway_recovered_replies_total', 'Recovered after a lost link.', recovered),
  ].filter(({ values }) => values.length > 0);
}
