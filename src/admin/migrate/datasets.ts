import { withSlashes } from '../../base/paths.ts';
import { listedIn, MANIFEST } from '../../redis-files/input.ts';
import type { Files } from '../../world/world.ts';
import { AdminError, folderOf } from '../tools.ts';
import { listBases } from './archive/bases.ts';
import { sizeOf } from './archive/completeness.ts';

/** As Redis names the parts of an append-only file. The first group is the path of the whole. */
const PART = /^(.+)\.\d+\.(base\.rdb|base\.aof|incr\.aof)$/;

/**
 * The paths that each hold a whole dataset. The parts of an append-only file, as `appendonlydir/*` gives
 * them, become its manifest. Throws if a part would be taken for the whole.
 */
export function wholeDatasets(files: Files, given: readonly string[]): string[] {
  const paths = given.map((path) => withSlashes(path));
  const whole = [...new Set(paths.map((path) => wholeOf(files, path, paths)))];
  for (const folder of new Set(whole.map((path) => folderOf(path.replace(/\/+$/, ''))))) {
    const bases = listBases(files, folder).filter(({ path }) =>
      whole.some((one) => isSame(one, path)),
    );
    if (bases.length > 1)
      throw new AdminError(
        `${folder} is an archive, whose folders are copies of one dataset: give ${folder} itself`,
      );
  }
  refuseTwoForms(whole);
  return whole;
}

/** `dir/*` names both forms in which Redis keeps one dataset. The older would bring deleted keys back. */
function refuseTwoForms(paths: readonly string[]): void {
  for (const dump of paths.filter((path) => /(^|\/)dump\.rdb$/.test(path))) {
    const folder = dump.replace(/dump\.rdb$/, 'appendonlydir');
    const other = paths.find((path) => isSame(path, folder) || isSame(folderOf(path), folder));
    if (other !== undefined)
      throw new AdminError(
        `${dump} and ${other} are copies of one dataset: give only one. Redis loads the second if appendonly is yes`,
      );
  }
}

function wholeOf(files: Files, path: string, given: readonly string[]): string {
  const [, name = path, kind] = PART.exec(path) ?? [];
  const manifest = name + MANIFEST;
  if (!files.exists(manifest)) {
    if (kind !== 'incr.aof') return path;
    throw new AdminError(`${path} has only the writes since a rewrite, and ${manifest} is missing`);
  }
  const parts = listedIn(files, manifest);
  // Redis 7 makes the single file of an earlier version its base, under the same name.
  if (kind === undefined && !parts.includes(path)) return path;
  const lacking = parts.find((part) => !given.includes(part) && !isEmpty(files, part));
  if (given.includes(manifest) || (lacking === undefined && parts.includes(path))) return manifest;
  throw new AdminError(
    `${path} is only a part of an append-only file: give ${manifest}. To load this part alone, copy it ` +
      'to another name',
  );
}

function isEmpty(files: Files, path: string): boolean {
  return files.exists(path) && sizeOf(files, path) === 0;
}

function isSame(a: string, b: string): boolean {
  const plain = (path: string): string => path.replace(/^\.\/|\/+$/g, '');
  return plain(a) === plain(b);
}
