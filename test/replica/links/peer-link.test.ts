import t from 'tap';
import { PeerLink } from '../../../src/replica/links/peer-link.ts';
import { Simulation } from '../../sim/machine/sim-world.ts';

/** Attempts to connect within 2.5 seconds, to a peer that never completes one. */
function attempts(isReached: boolean): number {
  const simulation = new Simulation({ seed: 1 });
  const { clock, random, timers } = simulation.machine('a').world;
  let count = 0;
  const connect = (_to, events) => {
    count++;
    if (isReached) timers.after(1, () => events.reached());
    return { destroy: () => {}, end: () => {} };
  };
  const link = new PeerLink({
    id: 2,
    purpose: 'raft',
    address: { host: 'b', port: 6379 },
    world: { clock, random, timers, network: { connect } },
    settings: {
      raftReconnectInterval: 100,
      raftConnectionTimeout: 3000,
      raftElectionTimeout: 1000,
      raftTlsEnabled: true,
    },
    events: { log: () => {} },
  });
  simulation.run(simulation.now + 2500);
  link.close();
  return count;
}

t.test('a machine that does not answer is soon tried again', async (t) => {
  t.ok(attempts(false) >= 3);
});

t.test('a slow TLS handshake gets the whole connection timeout', async (t) => {
  t.equal(attempts(true), 1);
});
