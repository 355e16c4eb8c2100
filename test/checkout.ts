import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** The checkout. This file runs from `dist/test`. */
export const ROOT: string = fileURLToPath(new URL('../..', import.meta.url));

/** The absolute path of a file of the checkout, such as `bin/balsa-admin`. */
export function inCheckout(file: string): string {
  return path.join(ROOT, file);
}

/** The compiled form of a source such as `src/main.ts`. Another process can run only that. */
export function compiled(source: string): string {
  return path.join(ROOT, 'dist', source.replace(/\.ts$/, '.js'));
}

/** The same as a URL, for `import`. */
export function compiledUrl(source: string): string {
  return pathToFileURL(compiled(source)).href;
}
