const REPLACEMENTS: readonly unknown[] = [
  undefined,
  null,
  true,
  -1.5,
  'constructor',
  [],
  [null],
  {},
];

/** Every value that differs from `value` in one place, where a part is missing or replaced. */
export function* mutationsOf(value: unknown): Generator<unknown> {
  yield* REPLACEMENTS;
  if (typeof value !== 'object' || value === null) return;
  for (const [key, part] of Object.entries(value)) {
    for (const changed of mutationsOf(part))
      yield Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: changed });
  }
}
