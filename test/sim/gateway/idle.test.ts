/** Idle gateways cost a leader next to nothing, and notice what they must. */
import t from 'tap';
import { bootGateway, isServing, oneGroup } from './gateway.ts';

const RATE = 4000;
const CLIENTS = 20;

t.test(
  `200 idle gateways add less than 5 % to a leader's work at ${RATE} requests a second`,
  (t) => {
    const { simulation, cluster, through, atLeader, pass } = oneGroup(1);
    const { machine } = cluster.leader();
    const clients = Array.from({ length: CLIENTS }, atLeader);
    const workPerSecond = (seconds: number, send): number => {
      const before = machine.cpuUsed;
      for (let i = 0; i < seconds * RATE; i++) {
        send(i);
        pass(1000 / RATE);
      }
      return (machine.cpuUsed - before) / seconds;
    };
    const busy = workPerSecond(1, (i) =>
      clients[i % CLIENTS].send(...(i % 2 ? ['GET', 'k'] : ['SET', 'k', i])),
    );
    pass(5000);
    const alone = workPerSecond(10, () => {});
    const gateways = Array.from({ length: 200 }, () => bootGateway(simulation, cluster.nodes));
    cluster.until('all serve', () => gateways.every(isServing));
    for (const gateway of gateways) through(gateway).call('INCR', 'n');
    pass(5000);
    const share = (workPerSecond(10, () => {}) - alone) / busy;
    t.equal(cluster.leader().server.services.gateways.list().length, 200);
    t.ok(share < 0.05, `they add ${(100 * share).toFixed(2)} %`);
    t.end();
  },
);

t.test('an idle gateway finds the next leader before its client needs it', (t) => {
  const { simulation, cluster, start, through, pass } = oneGroup(2);
  const gateway = start();
  const client = through(gateway);
  pass(3000);
  t.ok(gateway.server.services.gateway.isIdle);
  cluster.leader().crash('power');
  pass(9000);
  const since = simulation.now;
  t.equal(client.call('INCR', 'n'), 1);
  t.ok(simulation.now - since < 50);
  t.end();
});
