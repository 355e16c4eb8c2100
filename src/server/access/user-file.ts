import { messageOf } from '../../base/message-of.ts';
import { isAbsolutePath } from '../../base/paths.ts';
import { type FileContext, parseAclFile } from '../../commands/acl/acl-file.ts';
import type { Settings } from '../../config/settings.ts';
import { toByteString } from '../../config/words.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { readBytes, rewriteFile } from '../../world/rewrite-file.ts';
import type { Files } from '../../world/world.ts';

/** A relative path is in `dir`, as in Redis; failing that, in the working directory, as in balsa 0.1. */
export function aclFilePath(files: Files, { aclfile, dir }: Settings): string {
  if (isAbsolutePath(aclfile)) return aclfile;
  const inDir = `${dir}/${aclfile}`;
  try {
    return !files.exists(inDir) && files.exists(aclfile) ? aclfile : inDir;
  } catch {
    // Reading it reports the error.
    return inDir;
  }
}

/** Rules by user name, or all that is wrong with the file, as byte strings. */
export function readUserFile(
  files: Files,
  path: string,
  context: FileContext,
): ReadonlyMap<string, string> | string[] {
  let text: string;
  try {
    text = readBytes(files, path);
  } catch (error) {
    return [toByteString(`Error loading ACLs, opening file '${path}': ${messageOf(error)}`)];
  }
  const { users, problems } = parseAclFile(text, context);
  if (problems.length === 0) return users;
  return problems.map(({ line, reason }) => `${toByteString(path)}:${line}: ${reason}`);
}

/** Null, or why it cannot be written; the old text is then still there. */
export function writeUserFile(files: Files, path: string, text: string): ErrorReply | null {
  try {
    if (!files.exists(path)) files.open(path, { create: true }).close();
    rewriteFile(files, path, () => text);
    return null;
  } catch (error) {
    const reason = toByteString(messageOf(error));
    return new ErrorReply(`ERR There was an error trying to save the ACLs: ${reason}`);
  }
}
