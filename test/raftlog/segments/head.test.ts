import t from 'tap';
import { decodeFileHeader } from '../../../raftlog/layout.ts';
import { repairHead } from '../../../raftlog/segments/head.ts';
import { baseAt, craftedFile, diskWith } from '../crafted-files.ts';
import { PATH } from '../log-fixture.ts';

const HEAD = craftedFile({ part: 'head', base: baseAt(2) });
const { header } = decodeFileHeader(HEAD);

t.test('a repair leaves the right head alone', async (t) => {
  const files = diskWith({ [PATH]: HEAD });
  repairHead(files, PATH, header);
  t.equal(files.operations, 0);
});

t.test('a repair overwrites an outdated head in place, with one write and one sync', async (t) => {
  const files = diskWith({ [PATH]: craftedFile({ part: 'head' }) });
  repairHead(files, PATH, header);
  t.same([files.afterPowerCut(() => 'lost').bytes(PATH), files.operations], [HEAD, 2]);
});
