import t from 'tap';
import { ProxyObservation } from '../../../src/server/proxy/observation.ts';
import { HIDES_OUTAGES } from '../../../src/server/session/observation.ts';

t.test("the group's own leader hands back a call whose client must not see outages", async (t) => {
  const announced = (session) => {
    const connection = { observation: 0, link: { send: () => {} } };
    const observation = new ProxyObservation({ node: { level: 5 }, settings: {} });
    observation.announce(connection, { pending: { observation: 0, session } });
    return connection.observation;
  };
  t.equal(announced({ hidesOutages: true, holdsLocks: false }), HIDES_OUTAGES);
  t.equal(announced({ hidesOutages: true, holdsLocks: true }), 0, 'other groups are locked for it');
  t.equal(announced({ hidesOutages: false, holdsLocks: false }), 0);
});
