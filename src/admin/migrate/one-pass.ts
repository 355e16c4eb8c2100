import type { Contents } from '../../redis-files/check.ts';
import type { Import } from '../../redis-files/import.ts';
import { FileProblem } from '../../redis-files/problem.ts';
import { AdminError } from '../tools.ts';
import type { LoadLink } from './load-link.ts';
import { loadStatus } from './unfinished.ts';

export const UNCHANGED = 'The cluster is unchanged';
export const INCOMPLETE: string =
  'The import is incomplete, and until it is repeated with --replace or ended with --abort the cluster ' +
  'may answer LOADING';

/** A node may close the connection that sends a longer command, before it has said why. */
const SURE_PIECE_BYTES: number = 1024 * 1024;

/** `why` may be a node's reply, which has a full stop of its own. */
export function failedImport(why: string, outcome: string): AdminError {
  return new AdminError(`${why.replace(/\.$/, '')}. ${outcome}`);
}

/**
 * Loads an empty group while the file is still being checked, and empties it again if that fails.
 * Null: the file needs two passes, and the group is as it was.
 */
export async function loadInOnePass(
  link: LoadLink,
  id: string,
  data: Import,
  show: () => void,
): Promise<{ readonly contents: Contents; readonly keys: number } | null> {
  let hasBegun = false;
  try {
    const pass = data.inOnePass();
    if (pass === null) return null;
    const { contents, pieces } = pass;
    let next = pieces.next();
    let count = 0;
    for (let longest = SURE_PIECE_BYTES; ; next = pieces.next()) {
      const { bytes = 0, heapBytes = 0, pieceBytes = 0 } = contents.sizes[0] ?? {};
      const fits = ['FITS', ...[bytes, heapBytes, pieceBytes].map(String)];
      await (pieceBytes > longest || !hasBegun || next.done ? link.ask(fits) : link.send(fits));
      longest = Math.max(longest, pieceBytes);
      // Without REPLACE, so that it fails if a client has written meanwhile.
      if (!hasBegun) await link.ask(['BEGIN', id]);
      hasBegun = true;
      if (next.done === true) break;
      await link.send(['PIECE', id, String(count++), String(next.value.version), next.value.bytes]);
      show();
    }
    if (next.value) return { contents, keys: Number(await link.ask(['END', id, String(count)])) };
    await link.ask(['ABORT', id]);
    return null;
  } catch (error) {
    if (!(error instanceof FileProblem || error instanceof AdminError)) throw error;
    link.close();
    // Perhaps --replace allows what a client has written.
    if (!hasBegun && /: NOTEMPTY /.test(error.message)) return null;
    const isUntouched = !hasBegun && error instanceof FileProblem;
    throw failedImport(error.message, isUntouched ? UNCHANGED : await undo(link, id, hasBegun));
  }
}

/** Returns the state that the group is left in. A step that got an error may have run, also the last. */
async function undo(link: LoadLink, id: string, hasBegun: boolean): Promise<string> {
  try {
    if ((await link.ask(['ABORT', id])) === 1 || !hasBegun) return UNCHANGED;
    return (await loadStatus(link)).completed === id
      ? 'The import is complete all the same'
      : INCOMPLETE;
  } catch (error) {
    if (error instanceof AdminError) return INCOMPLETE;
    throw error;
  }
}
