/** Plants a bug while Node.js loads the server's modules, so that no file is changed. */
import { readFileSync } from 'node:fs';
import { register } from 'node:module';
import { compiledUrl } from '../../../checkout.ts';
import { PATCHES } from './patches.ts';

type Sources = Record<string, string>;

/** Returns the patched modules by their URLs. Throws if the bug no longer fits the source. */
export function sourcesWith(name: string): Sources {
  const sources: Sources = {};
  for (const [path, pattern, replacement] of PATCHES[name]) {
    const url = new URL(compiledUrl(`src/${path}`));
    const source = sources[url.href] ?? readFileSync(url, 'utf8');
    if (!pattern.test(source))
      throw new Error(
        `${path} has no match for ${pattern}: update '${name}' in planted/patches.ts`,
      );
    sources[url.href] = source.replace(pattern, replacement);
  }
  return sources;
}

/** It affects only the modules that are imported afterwards. */
export function patchSources(name: string): void {
  if (Object.hasOwn(PATCHES, name)) register(import.meta.url, { data: sourcesWith(name) });
}

// Node.js calls the next two functions, in a thread of its own.
let patched: Sources = {};

export function initialize(sources: Sources): void {
  patched = sources;
}

export function load(
  url: string,
  context: object,
  next: (url: string, context: object) => unknown,
): unknown {
  return url in patched
    ? { format: 'module', source: patched[url], shortCircuit: true }
    : next(url, context);
}
