import { encryptsLinks } from './replica/links/peer-link.ts';
import { type LifeOrders, ProofOfLife } from './replica/proof-of-life.ts';
import { RealNetwork } from './world/network/real-network.ts';
import { RealRandom } from './world/real.ts';
import { RealClock, RealTimers } from './world/real-clock.ts';

/**
 * The main thread's links, on which it tells the other nodes that a busy server is alive. It is a bundle
 * of its own, which a lone node never loads. Returns the function that takes the server's orders.
 */
export function keepalive(standsStillFor: () => number): (orders: LifeOrders) => void {
  // What it has to say about certificates, the server's own says too.
  const network = new RealNetwork(() => {});
  const proofOfLife = new ProofOfLife({
    world: { clock: new RealClock(), random: new RealRandom(), timers: new RealTimers(), network },
    standsStillFor,
  });
  return (orders) => {
    try {
      if (encryptsLinks(orders)) network.useTls(orders.tls, () => {});
    } catch {
      // The server has found these certificates sound a moment ago, and will complain itself.
    }
    proofOfLife.follow(orders);
  };
}
