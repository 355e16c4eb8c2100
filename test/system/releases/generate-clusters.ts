import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Release } from './release.ts';
import { SHAPES } from './shapes.ts';
import { CLUSTER_ARCHIVES, Site } from './site.ts';

/** Has a release write the files of clusters of every shape, or of those named. See README.md. */
const [checkout, name, ...wanted] = process.argv.slice(2);
assert(
  checkout !== undefined && name !== undefined,
  'Usage: generate-clusters.js CHECKOUT NAME [SHAPE...]',
);
mkdirSync(CLUSTER_ARCHIVES, { recursive: true });

for (const shapeName of wanted.length > 0 ? wanted : Object.keys(SHAPES)) {
  const shape = SHAPES[shapeName];
  const site = await Site.claim(new Release(checkout), shape.nodes);
  try {
    await site.start();
    const expected = await shape.write(site);
    await site.kill();
    writeFileSync(path.join(site.folder, 'expected.json'), JSON.stringify(expected));
    const packed = execFileSync('tar', ['-czf', '-', '-C', site.folder, '.'], { maxBuffer: 1e8 });
    // What the release does not read back itself cannot be asked of a later one.
    await (shape.open?.(site) ?? site.start());
    assert.deepEqual(await site.values(shape.groups), expected);
    const archive = path.join(CLUSTER_ARCHIVES, `${name}.${shapeName}.tar.gz`);
    writeFileSync(archive, packed);
    console.log(`Wrote ${archive}`);
  } finally {
    await site.close();
  }
}
