/** What to tell a user whose copy of balsa is incomplete, or does not fit this machine. */

export const MARK_EXTERNAL =
  "mark balsa as external in the bundler (in Next.js: serverExternalPackages: ['balsa'])";
export const INSTALL_REMEDY: string = `Install balsa again. For a deployment, ${MARK_EXTERNAL}`;

const MISSING: readonly string[] = ['MODULE_NOT_FOUND', 'ERR_MODULE_NOT_FOUND', 'ENOENT'];

/** For errors that occur while a program loads. */
export function isMissingFile(error: NodeJS.ErrnoException): boolean {
  return MISSING.includes(error.code ?? '');
}

export function missingFileProblem(error: Error): string {
  return `Cannot start: a file of balsa is missing (${firstLine(error)}). ${INSTALL_REMEDY}`;
}

/** LevelDB is the only native code that a node cannot do without. */
export function levelProblem(error: Error): string {
  if (isMissingFile(error)) return missingFileProblem(error);
  return (
    `Cannot start: LevelDB does not load on ${process.platform}-${process.arch} (${firstLine(error)}). ` +
    'Install a C++ compiler and Python, and run `npm rebuild classic-level` on this kind of machine. ' +
    'On arm64, an image with glibc or, on Windows, the x64 build of Node.js needs no compiler'
  );
}

function firstLine({ message }: Error): string {
  return message.split('\n', 1).join();
}
