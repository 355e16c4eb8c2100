import { createHash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  constants,
  fchmodSync,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';

const DIGEST_BYTES = 20;
const WRITABLE_BY_OTHERS = 0o022;
const ROOT_USER = 0;
const IS_WINDOWS: boolean = process.platform === 'win32';

interface CodeCacheSetup {
  /** Code is written to the first that allows it. */
  readonly folders: readonly string[];
  readonly source: string;
  /** This user could change the program in any case. */
  readonly sourceOwner: number;
  /** Node.js got options. V8 may reject the usual code then, so such processes write a file of their own. */
  readonly hasOptions: boolean;
}

/** Where this user may keep code, if the package is read-only. */
export function userCacheFolders(env: NodeJS.ProcessEnv): string[] {
  const { CACHE_DIRECTORY: ofSystemd, XDG_CACHE_HOME: caches, HOME: home } = env;
  if (IS_WINDOWS) return env['LOCALAPPDATA'] ? [path.join(env['LOCALAPPDATA'], 'balsa')] : [];
  return [ofSystemd?.split(':')[0], caches && `${caches}/balsa`, home && `${home}/.cache/balsa`]
    .filter((folder): folder is string => path.isAbsolute(folder ?? ''))
    .slice(0, 1);
}

/**
 * V8's compiled code of one script, in a file for each version of Node.js. V8 notices neither damage nor
 * another source of the same length, so the file ends with a digest of both. Whoever can write the file
 * can run code as the server, so its owner and mode are checked. No failure here is an error: the script
 * is then compiled.
 */
export class CodeCache {
  readonly #setup: CodeCacheSetup;
  readonly #usualName: string = `${process.version}-${process.platform}-${process.arch}`;
  readonly #name: string;

  constructor(setup: CodeCacheSetup) {
    this.#setup = setup;
    this.#name = setup.hasOptions ? `${this.#usualName}-options` : this.#usualName;
  }

  read(): Buffer | undefined {
    for (const name of new Set([this.#name, this.#usualName])) {
      // A later folder has code only if that of a read-only one was missing or rejected.
      for (const folder of this.#setup.folders.toReversed()) {
        const code = attempt(() => this.#readFrom(folder, name));
        if (code !== undefined) return code;
      }
    }
    return undefined;
  }

  /** Returns whether a file was written; `make` is called only if one can be. Others may write at once. */
  write(make: () => Buffer): boolean {
    return this.#setup.folders.some((folder) => attempt(() => this.#writeTo(folder, make)));
  }

  #readFrom(folder: string, name: string): Buffer | undefined {
    if (!this.#isTrusted(statSync(folder))) return undefined;
    const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = constants;
    const file = openSync(path.join(folder, name), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
    try {
      if (!this.#isTrusted(fstatSync(file))) return undefined;
      const bytes = readFileSync(file);
      const code = bytes.subarray(0, -DIGEST_BYTES);
      return this.#digest(code).equals(bytes.subarray(-DIGEST_BYTES)) ? code : undefined;
    } finally {
      closeSync(file);
    }
  }

  /** Readable by all, whatever the umask: one user installs and others run, and code holds no data. */
  #writeTo(folder: string, make: () => Buffer): boolean {
    if (mkdirSync(folder, { recursive: true, mode: 0o700 }) !== undefined) chmodSync(folder, 0o755);
    if (!this.#isTrusted(statSync(folder))) return false;
    const temporary = path.join(folder, `${this.#name}.${process.pid}`);
    rmSync(temporary, { force: true });
    const file = openSync(temporary, 'wx', 0o600);
    try {
      const code = make();
      writeFileSync(file, Buffer.concat([code, this.#digest(code)]));
      fchmodSync(file, 0o644);
      renameSync(temporary, path.join(folder, this.#name));
      return true;
    } finally {
      closeSync(file);
      rmSync(temporary, { force: true });
    }
  }

  #isTrusted({ uid, mode }: Stats): boolean {
    // Windows reports neither. There the folders inherit the rights of the package or the user's profile.
    if (IS_WINDOWS) return true;
    const owners = [ROOT_USER, process.geteuid?.(), this.#setup.sourceOwner];
    return owners.includes(uid) && (mode & WRITABLE_BY_OTHERS) === 0;
  }

  #digest(code: Buffer): Buffer {
    return createHash('sha1').update(this.#setup.source).update(code).digest();
  }
}

function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
