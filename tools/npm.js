import { existsSync } from 'node:fs';
import path from 'node:path';

/** The words that run npm without a shell. On Windows, `npm` itself is a batch file. */
export function npmCommand() {
  if (process.platform !== 'win32') return ['npm'];
  const folders = [path.dirname(process.execPath), ...process.env.PATH.split(path.delimiter)];
  const script = [
    process.env.npm_execpath ?? '',
    ...folders.map((folder) => path.join(folder, 'node_modules/npm/bin/npm-cli.js')),
  ].find((file) => file.endsWith('npm-cli.js') && existsSync(file));
  if (script === undefined) throw new Error('npm was not found. Add its folder to PATH');
  return [process.execPath, script];
}
