import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { NEWEST_LEVEL } from '../../../src/base/feature-level.ts';
import { eventually, ROOT } from '../../support/real-cluster.ts';
import { Release } from './release.ts';
import { SHAPES } from './shapes.ts';
import { CLUSTER_ARCHIVES, Site } from './site.ts';

t.setTimeout(480_000);

for (const archive of readdirSync(CLUSTER_ARCHIVES)) {
  const [release, name] = archive.split('.');
  const shape = SHAPES[name];
  const options = { skip: shape.skip, timeout: 400_000 };

  t.test(`a cluster of ${release} (${name}) keeps its values, and works on`, options, async (t) => {
    const site = await Site.claim(new Release(ROOT), shape.nodes);
    t.teardown(() => site.close());
    execFileSync('tar', ['-xzf', path.join(CLUSTER_ARCHIVES, archive), '-C', site.folder]);
    const expected = JSON.parse(readFileSync(path.join(site.folder, 'expected.json'), 'utf8'));
    await (shape.open?.(site) ?? site.start());
    const found = await site.values(shape.groups);
    // tap takes seconds to compare this much, so it only shows differences.
    if (isDeepStrictEqual(found, expected)) t.pass('the values');
    else t.strictSame(found, expected, 'the values');
    await t.resolves(shape.goOn(site), 'it works on');
    for (const node of site.nodes) {
      const hasRisen = async () =>
        (await node.info('raft'))['raft_feature_level'] === `${NEWEST_LEVEL}` || undefined;
      await t.resolves(eventually('the rise', hasRisen), `${node.port} is at the newest level`);
      t.notMatch(node.log, /diverged|Checksum mismatch/);
    }
  });
}
