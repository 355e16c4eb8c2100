import path from 'node:path';
import t from 'tap';
import { fileNameOf, folderOf, isAbsolutePath } from '../../src/base/paths.ts';

/** Takes a path apart by another system's rules. */
function partsOn(system: path.PlatformPath, file: string) {
  const own = { ...path };
  Object.assign(path, system);
  try {
    return [isAbsolutePath(file), folderOf(file), fileNameOf(file)];
  } finally {
    Object.assign(path, own);
  }
}

t.test('a backslash is part of a name on POSIX', async (t) => {
  t.same(partsOn(path.posix, 'C:\\data\\log'), [false, '.', 'C:\\data\\log']);
  t.same(partsOn(path.posix, '/log'), [true, '/', 'log']);
  t.same(partsOn(path.posix, 'a/b/log'), [false, 'a/b', 'log']);
});

t.test('Windows has drives, shares and both separators', async (t) => {
  t.same(partsOn(path.win32, 'C:\\log'), [true, 'C:\\', 'log']);
  t.same(partsOn(path.win32, 'C:/data/a\\log'), [true, 'C:/data/a', 'log']);
  t.same(partsOn(path.win32, '\\\\host\\share\\a\\log'), [true, '\\\\host\\share\\a', 'log']);
  t.same(partsOn(path.win32, 'a\\log'), [false, 'a', 'log']);
});
