import t from 'tap';
import { gatewayList, joinedGateways, MAX_LISTED_GATEWAYS } from '../../src/status/gateways.ts';

const gateways = (count: number, port: number) =>
  Array.from({ length: count }, (_, clients) => ({ address: `host${clients}:${port}`, clients }));

t.test('a list counts all gateways, and keeps those with the most clients', async (t) => {
  const ofGroups = [gatewayList(gateways(1000, 1)), gatewayList(gateways(1001, 2))];
  t.same([ofGroups[0].total, ofGroups[0].items.length], [1000, MAX_LISTED_GATEWAYS]);
  const { total, items } = joinedGateways(ofGroups);
  t.same([total, items.length], [2001, MAX_LISTED_GATEWAYS]);
  t.same(
    items.slice(0, 3).map(({ address }) => address),
    ['host1000:2', 'host999:1', 'host999:2'],
  );
});
