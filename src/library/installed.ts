/** Finds the files that nodes run from, also when a bundler has moved this code into an application. */
import { existsSync, readFileSync } from 'node:fs';
import Module from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { VERSION } from '../base/version.ts';
import { INSTALL_REMEDY, MARK_EXTERNAL } from '../world/service/install-problems.ts';
import { Failure, withRemedy } from './failure.ts';

/** The file of a program in dist/bundle. */
export function programPath(program: string): string {
  const file = below(packageFolder(), 'dist', 'bundle', `${program}.cjs`);
  if (existsSync(file)) return file;
  throw badInstall(`${file} is missing. ${INSTALL_REMEDY}`);
}

function packageFolder(): string {
  const own = ownFile();
  // Some bundlers keep the path that this file had during the build, so the host's program counts too.
  const starts = [own, process.argv[1] ?? ''].filter((file) => path.isAbsolute(file));
  const folders = starts.flatMap(searchedFolders);
  // Unless it was moved, this code is in dist/bundle/library or dist/src/library.
  if (own !== '') folders.unshift(below(own, '../../../..'));
  const found = folders.find((folder) => versionIn(folder) === VERSION);
  if (found !== undefined) return found;
  const other = folders.find((folder) => versionIn(folder) !== null);
  throw badInstall(
    other === undefined
      ? `nodes run from the files of the package balsa, which is not installed for ${starts[0] ?? 'this program'}. Install it there, or ${MARK_EXTERNAL}`
      : `this program was bundled with balsa ${VERSION}, but ${other} has ${versionIn(other)}. Bundle it again, or ${MARK_EXTERNAL}`,
  );
}

/** A bundle in CommonJS has an empty `import.meta`. */
function ownFile(): string {
  const url: string | undefined = import.meta.url;
  if (url?.startsWith('file:')) return fileURLToPath(url);
  return typeof __filename === 'string' ? __filename : '';
}

/** Where Node.js would look for the package on behalf of `file`. */
function searchedFolders(file: string): string[] {
  // Bundlers replace direct calls of this function.
  const { resolve } = Reflect.get(Module, 'createRequire')(file);
  return (resolve.paths('balsa') ?? []).map((folder) => below(folder, 'balsa'));
}

/** Null if the folder does not hold balsa. */
function versionIn(folder: string): string | null {
  const manifest = below(folder, 'package.json');
  try {
    const { name, version } = JSON.parse(readFileSync(manifest, 'utf8'));
    return name === 'balsa' ? String(version) : null;
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === 'EMFILE' || code === 'ENFILE')
      throw withRemedy(code, `Cannot start: ${message}`, { cause });
    return null;
  }
}

/** Tracers would take a direct `path.join` for a pattern, and deploy the application's files that match. */
function below(...parts: string[]): string {
  return path.normalize(parts.join(path.sep));
}

function badInstall(text: string): Failure {
  return new Failure('BAD_INSTALL', `Cannot start: ${text}`);
}
