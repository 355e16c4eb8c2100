import t from 'tap';
import { exposureOf } from '../../src/status/failure-domains.ts';

/** A group is its voters, each as `host/zone`, with a star for a witness. */
function exposure(...layouts: string[]): string[] {
  const zones = new Map<string, string>();
  const groups = layouts.map((layout, i) => ({
    id: `g${i}`,
    voters: layout.split(' ').map((text) => {
      const [host, zone = ''] = text.replace('*', '').split('/');
      const port = zones.size;
      zones.set(`${host}:${port}`, zone);
      return { host, port, isWitness: text.includes('*') };
    }),
  }));
  const { problems, notes } = exposureOf(groups, zones);
  return [...problems.map(({ text }) => text), ...notes.map((text) => `note: ${text}`)];
}

t.test('nothing is said of one host, or of votes that survive any loss', async (t) => {
  for (const layout of ['h h h', 'h/a h/a h/a', 'h', 'h/a i/b j/c*', 'h h i i j', 'h/a i j'])
    t.same(exposure(layout), [], layout);
});

t.test('a host is named with the groups whose majority or data it has', async (t) => {
  t.same(exposure('h i h*', 'h i j', 'h h i j', 'h i* j*'), [
    'The loss of host h would stop group g0, g2, g3. Run balsa-admin cluster repair to spread the votes',
  ]);
});

t.test('two zones need a third, also on one host', async (t) => {
  for (const layout of ['h/a i/b j/b*', 'h/a h/b h/b'])
    t.match(exposure(layout), { length: 1, 0: /^The loss of zone b .* a third zone/ });
});

t.test('a single zone or a single copy is only noted', async (t) => {
  t.same(exposure('h/a i/a j/a'), ['note: The loss of zone a would stop group g0']);
  t.match(exposure('h', 'i'), [/^note: .* host h .* g0/, /^note: .* host i .* g1/]);
});
