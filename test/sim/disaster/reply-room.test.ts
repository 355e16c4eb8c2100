/** Clients that hold all of a node's room for large replies must not keep a standby from catching up. */
import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { Sites } from './sites.ts';

t.test('a standby catches up while its source refuses large replies', async (t) => {
  const sites = new Sites(SEED, [1, 1], [1]);
  sites.follow();
  sites.source.pass(2000);
  for (const { server } of sites.source.nodes) server.facts.memory.replyBytes = () => 0;
  sites.write(['SET', 'a', 'x'.repeat(1_500_000)], ['SET', 'b', 1]);
  const [copy, original] = sites.compared();
  t.same(Object.keys(copy).sort(), Object.keys(original).sort());
  t.match(sites.info(), { source_sync_full: '1' });
});
