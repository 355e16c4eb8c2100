import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { realFiles } from '../../../src/world/real-files.ts';
import { declareTemporary } from '../../../src/world/service/temporary-data.ts';

t.test(
  'only files in the temporary folder go without syncs, until syncs are asked for',
  async (t) => {
    const base = fs.mkdtempSync(path.join(tmpdir(), 'balsa-syncs-'));
    const { fsyncSync, fdatasyncSync } = fs;
    let isSynced = false;
    let count = 0;
    t.teardown(() => {
      Object.assign(fs, { fsyncSync, fdatasyncSync });
      fs.rmSync(base, { recursive: true });
    });
    Object.assign(fs, { fsyncSync: () => count++, fdatasyncSync: () => count++ });
    const syncsIn = (name: string): number => {
      count = 0;
      realFiles.makeDirectory(path.join(base, name));
      const file = realFiles.open(path.join(base, name, 'file'), { create: true });
      file.sync();
      file.close();
      realFiles.syncDirectory(path.join(base, name));
      return count;
    };
    declareTemporary(path.join(base, 'data'), () => isSynced);
    t.same(['data', 'data/snapshot', 'data2'].map(syncsIn), [0, 0, 2]);
    isSynced = true;
    t.equal(syncsIn('data'), 2);
  },
);
