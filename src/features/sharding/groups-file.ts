import { messageOf } from '../../base/message-of.ts';
import type { SideFile } from '../../server/node/bootstrap/markers.ts';
import type { Shared } from '../../server/node/shared.ts';
import type { GroupRecord, SlotState } from '../../slots/state.ts';
import { rewriteFile } from '../../world/rewrite-file.ts';

/** A server that has no log yet, or no slot map in its log. */
export interface Guest {
  readonly state: SlotState;
  /** Its id if it founds a group. */
  readonly nodeId: number;
  /** What it has been told to do. */
  readonly intent: 'none' | 'found' | 'join';
  /** It has left a group in order to join this one. */
  readonly joins?: GroupRecord | undefined;
}

/** `member`: the log has a slot map, which is known only once the log is applied. */
export type Remembered = Guest | 'member';

type Parts = Pick<Shared, 'node' | 'logger'>;

/** Reads the file beside the log that says what a server must know before it has applied anything. */
export function recall({ node, logger }: Parts): Remembered | null {
  const { files, path } = node.markers.groupsFile;
  try {
    const text = readText({ files, path });
    if (!text) return null;
    const found: Remembered = JSON.parse(text);
    if (found === 'member' || Array.isArray(found.state.ranges)) return found;
    throw new Error('it has no slot map');
  } catch (error) {
    logger.warning(
      `Ignoring ${path}: ${messageOf(error)}. If this server has no log, repeat CLUSTER MEET`,
    );
    return null;
  }
}

/** Null removes the file. Returns why it could not be written, or null. */
export function remember({ node, logger }: Parts, what: Remembered | null): string | null {
  const { files, path } = node.markers.groupsFile;
  try {
    writeText({ files, path }, what && JSON.stringify(what));
    return null;
  } catch (error) {
    const failure = `cannot write ${path}: ${messageOf(error)}`;
    logger.warning(`The slot map is not saved: ${failure}`);
    return failure;
  }
}

/** Null: there is no such file. */
export function readText({ files, path }: SideFile): string | null {
  if (!files.exists(path)) return null;
  const file = files.open(path, { create: false, readOnly: true });
  const bytes = Buffer.alloc(file.size());
  file.read(bytes, 0, bytes.length, 0);
  file.close();
  return bytes.latin1Slice();
}

/** Null removes the file. A crash can leave a new file empty. */
export function writeText({ files, path }: SideFile, text: string | null): void {
  if (text !== null) {
    files.open(path, { create: true }).close();
    rewriteFile(files, path, () => text);
  } else if (files.exists(path)) files.remove(path);
}
