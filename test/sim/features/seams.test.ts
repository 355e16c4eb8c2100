/** A new feature needs no change in the server. */
import t from 'tap';
import { allFeatures } from '../../../src/features/all.ts';
import { ErrorReply } from '../../../src/resp/reply.ts';
import { clusterWith } from './cluster.ts';

const PORT = 7000;
const FROZEN = { kind: 'refuse', reply: new ErrorReply('ERR writes are frozen on this port') };

/** Adds a port that takes no writes, counts its refusals in INFO, and forbids one setting. */
function readOnlyPort(core) {
  const { table, renames, isPublic, subscribersElsewhere } = core.dataPort;
  const localContext = (session) => core.dataPort.localContext(session);
  const handler = { role: 'client', table, renames, isPublic, subscribersElsewhere, localContext };
  let refused = 0;
  const route = (_replica, { port }, { isRead }) => {
    if (port !== handler || isRead) return null;
    refused++;
    return FROZEN;
  };
  return {
    port: { parameter: 'frozen-port', number: PORT, handler },
    interceptor: { route },
    info: { frozen_stats: () => [['frozen_refused', refused]] },
    settingsProblem: ({ timeout }) => (timeout === 13 ? 'timeout must not be 13' : null),
  };
}

t.test('a feature adds a port, an interceptor, a section of INFO and a check', async (t) => {
  const { leader, connect } = clusterWith(1, (core) => [...allFeatures(core), readOnlyPort(core)]);
  const [main, frozen] = [connect(leader, leader.address.port), connect(leader, PORT)];
  t.equal(main.call('SET', 'a', 'v'), 'OK');
  t.equal(frozen.call('SET', 'a', 'w'), '-ERR writes are frozen on this port');
  t.equal(frozen.call('GET', 'a'), 'v');
  t.equal(main.info('frozen').frozen_refused, '1');
  t.match(main.call('CONFIG', 'SET', 'timeout', 13), /^-ERR .*timeout must not be 13/);
  t.equal(main.call('CONFIG', 'SET', 'timeout', 14), 'OK');
});
