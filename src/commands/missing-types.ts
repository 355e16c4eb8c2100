/** The data types of Redis 8 that balsa lacks, each with the names of its commands. */
const TYPES: readonly (readonly [name: string, commands: RegExp])[] = [
  [
    'array',
    /^ar(count|del|delrange|get|getrange|grep|info|insert|lastitems|len|mget|mset|next|op|ring|scan|seek|set)$/i,
  ],
  [
    'vector set',
    /^v(add|card|dim|emb|getattr|info|ismember|links|randmember|range|rem|setattr|sim)$/i,
  ],
  ['time series', /^ts\./i],
  ['cuckoo filter', /^cf\./i],
  ['count-min sketch', /^cms\./i],
  ['top-k', /^topk\./i],
  ['t-digest', /^tdigest\./i],
];

/** The name of the missing type that this command, in any case, belongs to. Null for any other. */
export function missingTypeOf(commandName: string): string | null {
  return TYPES.find(([, commands]) => commands.test(commandName))?.[0] ?? null;
}

/** What the sender of such a command is told. Null for any other command. */
export function missingTypeReason(commandName: string): string | null {
  const type = missingTypeOf(commandName);
  if (type === null) return null;
  return `Not supported: balsa has no ${type} type. See "Missing data types" in docs/commands.md.`;
}
