/** Bugs that only the clients of a gateway meet. */
import { GatewaySubscribers } from '../../../../src/features/gateway/leader/subscribers.ts';
import { Leaders } from '../../../../src/features/gateway/leaders.ts';
import { type Bugs, inScenario } from './bug.ts';

const settings = { 'raft.standalone-port': '0' };

export const GATEWAY_BUGS: Bugs = {
  // A dead leader would excuse the errors of its own clients, but not those of a gateway's.
  'gateway-knows-one-node': {
    method: [Leaders, 'addresses', (addresses, group) => addresses(group).slice(0, 1)],
    caught: [
      inScenario({
        seed: 6,
        clients: ['pipelines', 'gateways'],
        steps: ['dead-minority'],
        settings,
      }),
      /^error: .*sent to gateway/,
    ],
  },
  'dead-gateway-subscribes': {
    method: [GatewaySubscribers, 'clear', () => {}],
    caught: [
      inScenario({ clients: ['subscribers', 'gateways'], steps: ['gateway-loss'], settings }),
      /subscribers of .* at gateways/,
    ],
  },
};
