import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { DiskSpace } from '../../src/world/disk-space.ts';

const EXT4 = { type: 0xef53, bsize: 4096, blocks: 100, bavail: 10 };
const VIRTIOFS = { ...EXT4, type: 0x65735546, bsize: 2 ** 20 };
const SPACE = { free: 40_960, total: 409_600 };

async function spaceOf(volume, frsize: number | null = null) {
  const space = new DiskSpace({ statfs: async () => volume, frsize: async () => frsize });
  space.of('/data');
  await nextTurn();
  return space.of('/data');
}

t.test('a volume that reports no size is unknown, and a full one is full', async (t) => {
  t.equal(await spaceOf({ ...EXT4, blocks: 0, bavail: 0 }), null);
  t.same(await spaceOf({ ...EXT4, bavail: 0 }), { ...SPACE, free: 0 });
});

t.test('blocks count in frsize, also where Node.js does not report it', async (t) => {
  t.same(await spaceOf({ ...VIRTIOFS, frsize: 4096 }), SPACE);
  t.same(await spaceOf(VIRTIOFS, 4096), SPACE);
});

t.test('without frsize, a large bsize is believed except on FUSE', async (t) => {
  t.equal(await spaceOf(VIRTIOFS), null);
  t.match(await spaceOf({ ...EXT4, bsize: 65_536 }), { free: 655_360 });
});
