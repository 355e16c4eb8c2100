/** Verifies the checksums in one base of an archive. */
import { crc32c } from '../../raftlog/index.ts';
import type { Files } from '../world/world.ts';
import {
  BASE,
  BLOCK_HEADER,
  CHECKSUM_NOTE,
  MANIFEST,
  MARK,
  MAX_HEADER_BYTES,
  type Mark,
  parseMark,
  WRITES,
} from './archive-format.ts';
import { InputFile, listedIn, readText } from './input.ts';
import { FileProblem, placeText } from './problem.ts';
import { Window } from './window.ts';

/** Bytes between two pauses. */
const STEP_BYTES: number = 512 * 1024;

/** Work that pauses every few milliseconds. */
type Work<Result> = Generator<0, Result>;

export interface Integrity {
  /** So many bytes of the writes may be loaded. */
  readonly size: number;
  /** Why the writes behind those cannot be. Null: all that were synced are intact. */
  readonly problem: string | null;
  /** About what follows the synced writes. */
  readonly warning: string | null;
}

export function finished<Result>(work: Work<Result>): Result {
  for (;;) {
    const { done, value } = work.next();
    if (done === true) return value;
  }
}

/** The CRC-32C of the first `size` bytes of a file, or of all. `before`: that of the preceding bytes. */
export function* checksumOf(files: Files, path: string, before = 0, size?: number): Work<number> {
  const file = new InputFile(files, path, size);
  try {
    return yield* checksumOfNext(windowOn(file), file.size, before);
  } finally {
    file.close();
  }
}

/**
 * Null: the folder is Redis's own, or a base that only releases up to 0.4 have written. Throws a
 * {@link FileProblem} if nothing of it can be loaded. `isResumed`: what is not synced will be cut off.
 */
export function* checkBase(
  files: Files,
  folder: string,
  isResumed = false,
): Work<Integrity | null> {
  const manifest = `${folder}/${MANIFEST}`;
  const base = `${folder}/${BASE}`;
  const writes = `${folder}/${WRITES}`;
  if (!files.exists(manifest)) return null;
  // The mark is read first, because a running tool moves it only over writes that the file has.
  const text = readText(files, `${folder}/${MARK}`);
  const mark = parseMark(text);
  const isNoted = readText(files, manifest).includes(CHECKSUM_NOTE);
  const hasChecksums =
    isNoted ||
    text.split(' ').length > 4 ||
    BLOCK_HEADER.test(readText(files, writes, MAX_HEADER_BYTES));
  if (!hasChecksums) return null;
  const listed = listedIn(files, manifest);
  // A Redis that has loaded the folder rewrites it in time.
  if (!isNoted && !listed.includes(base) && !files.exists(base)) return null;
  if (listed[0] !== base || listed[1] !== writes)
    throw new FileProblem(`${manifest} is damaged: it does not list ${BASE} and ${WRITES}`);
  const ofBase = yield* checksumOf(files, base);
  if (ofBase !== (mark?.checksums?.ofBase ?? ofBase))
    throw new FileProblem(
      `${base} is damaged, or of another base: its checksum is not that in ${MARK}`,
    );
  const file = new InputFile(files, writes, isResumed ? mark?.size : undefined);
  try {
    const found = yield* checkWrites(file, ofBase, mark?.checksums ? mark : null);
    if (mark?.checksums) return found;
    const how = text === '' ? 'is missing' : 'is damaged';
    return { ...found, problem: `${folder}/${MARK} ${how}, so the end of the writes is not known` };
  } finally {
    file.close();
  }
}

function* checkWrites(file: InputFile, ofBase: number, mark: Mark | null): Work<Integrity> {
  const window = windowOn(file);
  const synced = mark?.size ?? 0;
  let intact = 0;
  const damaged = (what: string): Integrity => ({
    size: intact,
    problem: `${placeText({ file: file.path, offset: intact })}: ${what}`,
    warning: null,
  });
  const firstBlock = Math.min(mark?.checksums?.firstBlock ?? 0, file.size);
  let checksum = yield* checksumOfNext(window, firstBlock, ofBase);
  for (;;) {
    const start = window.offset;
    if (mark !== null && start === synced) {
      if (checksum !== mark.checksums?.ofWrites)
        return damaged(`the writes up to offset ${synced} do not have the checksum in ${MARK}`);
      intact = start;
    }
    const header = nextHeader(window, file.size);
    const end = window.offset + (header?.length ?? 0);
    if (header === null || end > file.size) {
      if (intact >= synced) return withTail(file, start, mark !== null && header === null);
      const whole = `has only ${file.size} of the ${synced} bytes that were archived`;
      if (file.size < synced) return damaged(`the intact writes end here, and the file ${whole}`);
      return damaged('the writes are damaged from here on: a checksum is missing');
    }
    checksum = yield* checksumOfNext(window, header.length, checksum);
    // After a power cut, the unsynced part of a file may have its length but not its bytes.
    if (checksum !== header.checksum && mark !== null && start >= synced)
      return withTail(file, start, false);
    if (checksum !== header.checksum || (start < synced && end > synced))
      return damaged(`the writes up to offset ${end} are damaged: their checksum does not match`);
    intact = end;
  }
}

/** Behind the blocks stands one that a crash has torn, or what a Redis has written after loading the base. */
function withTail(file: InputFile, offset: number, mayBeOfRedis: boolean): Integrity {
  const place = placeText({ file: file.path, offset });
  if (offset === file.size) return { size: offset, problem: null, warning: null };
  if (mayBeOfRedis && /^(\*|#T)/.test(file.text(offset, 2)))
    return { size: file.size, problem: null, warning: `${place}: what follows has no checksums` };
  const warning = `${place}: this block of writes is torn, and is left out with all behind it`;
  return { size: offset, problem: null, warning };
}

function nextHeader(
  window: Window,
  fileSize: number,
): { readonly length: number; readonly checksum: number } | null {
  const count = Math.min(MAX_HEADER_BYTES, fileSize - window.offset);
  window.mark = window.at;
  if (!window.has(count)) return null;
  const found = BLOCK_HEADER.exec(window.buffer.latin1Slice(window.at, window.at + count));
  if (found === null) return null;
  window.take(found[0].length);
  return { length: Number(found[1]), checksum: Number.parseInt(found[2] ?? '', 16) };
}

function windowOn(file: InputFile): Window {
  const window = new Window(file.source());
  window.endChecksum();
  return window;
}

/** A file that shrinks meanwhile gets another checksum. */
function* checksumOfNext(window: Window, length: number, before: number): Work<number> {
  let checksum = before;
  for (let left = length; left > 0; ) {
    const count = Math.min(left, STEP_BYTES - (window.offset % STEP_BYTES));
    window.mark = window.at;
    if (!window.has(count)) break;
    const start = window.take(count);
    checksum = crc32c(window.buffer, start, start + count, checksum);
    left -= count;
    if (window.offset % STEP_BYTES === 0) yield 0;
  }
  return checksum;
}
