/** Hooks for `module.register`, whose `data` has texts that replace modules, by their URLs. */
let patched: Record<string, string> = {};

export function initialize(sources: Record<string, string>): void {
  patched = sources;
}

export function load(
  url: string,
  context: object,
  next: (url: string, context: object) => unknown,
) {
  const source = patched[url.replace(/\?.*/, '')];
  return source === undefined
    ? next(url, context)
    : { format: 'module', source, shortCircuit: true };
}
