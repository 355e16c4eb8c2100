import type { Core, Feature } from '../../server/feature.ts';
import type { Session } from '../../server/session/session.ts';
import type { Groups } from '../sharding/groups.ts';
import { Gateway } from './gateway.ts';
import { GatewayLinks } from './leader/gateway-links.ts';
import { GatewayRequests } from './leader/requests.ts';

/** Makes this server a gateway: it has no log, and proxies its clients' commands to a cluster's leaders. */
export function gateway(core: Core): Feature {
  const self = new Gateway(core);
  return {
    routing: self.routing,
    info: { gateway: () => self.infoFields() },
    open: (ready) => self.open(ready),
    services: { gateway: self, logins: self.logins },
  };
}

/** Lets gateways use this node's group. */
export function linkedGateways(core: Core, groups: Groups): Feature {
  const links = new GatewayLinks(core, groups);
  const requests = new GatewayRequests(core, groups, links);
  return {
    services: {
      gateways: {
        request: (session, args) => requests.receive(session as Session, args),
        list: () => links.list(),
        ask: (words, asker, done) => links.ask(words, asker, done),
      },
    },
  };
}
