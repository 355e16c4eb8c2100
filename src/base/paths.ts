/** File paths as this system writes them: Windows also has drive letters and backslashes. */
import path from 'node:path';

export function isAbsolutePath(file: string): boolean {
  return path.isAbsolute(file);
}

/** The same path, with only `/` between its parts. */
export function withSlashes(file: string): string {
  return file.replaceAll(path.sep, '/');
}

/** What precedes the file's name: nothing, or a path that ends in a separator. */
export function folderPrefix(file: string): string {
  return file.slice(0, withSlashes(file).lastIndexOf('/') + 1);
}

export function fileNameOf(file: string): string {
  return file.slice(folderPrefix(file).length);
}

/** The folder that contains `file`. */
export function folderOf(file: string): string {
  const prefix = folderPrefix(file);
  return prefix === path.parse(file).root ? prefix || '.' : prefix.slice(0, -1);
}
