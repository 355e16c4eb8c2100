import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ErrorReply, OK } from '../../resp/reply.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { ProgramMemo } from '../program-memo.ts';
import { type Rename, Renames } from './renames.ts';

/** Settings of one node that all nodes must know. They are empty by default, and always at level 1. */
export type PolicyName =
  | 'renames'
  | 'no-replicas'
  | 'role-control'
  | 'restored-set'
  | 'gateways'
  | `announce:${number}`
  | `launched:${number}:${string}`;

export const NO_REPLICAS: ErrorReply = new ErrorReply(
  'NOREPLICAS Not enough good replicas to write.',
);

const policies: ProgramMemo<string, PolicyName> = new ProgramMemo(({ programs }, name) => {
  const value = programs.peek(`policy:${name}`);
  return typeof value === 'string' ? value : '';
});

export function storedPolicy(keyspace: Keyspace, name: PolicyName): string {
  return policies.get(keyspace, name);
}

/** `canonical=name,...`, with the names in hex because they may hold any byte. */
export function formatRenames(renames: readonly Rename[]): string {
  return renames
    .map(([canonical, name]) => `${canonical}=${Buffer.from(name, 'latin1').toString('hex')}`)
    .join(',');
}

/** The stored text that was parsed last, and its meaning. */
let cachedText = '';
let cachedRenames: Renames = new Renames();

/** The names by which scripts call commands; null if none is renamed. */
export function scriptRenames(keyspace: Keyspace): Renames | null {
  const text = storedPolicy(keyspace, 'renames');
  if (text === '') return null;
  if (text !== cachedText) {
    cachedText = text;
    cachedRenames = new Renames(
      text.split(',').map((pair): Rename => {
        const [canonical = '', hex = ''] = pair.split('=');
        return [canonical, Buffer.from(hex, 'hex').latin1Slice()];
      }),
    );
  }
  return cachedRenames;
}

/** Exists from level 2 on. */
export const setPolicy: DataCommand = dataCommand<readonly [key: string, value: string]>({
  name: 'raft.policy',
  kind: 'write',
  arity: 3,
  flags: ['write', 'skip_slowlog'],
  group: 'raft',
  since: '0.2.0',
  summary: 'Replicates a setting of one node.',
  complexity: 'O(1)',
  syntax: 'name value',
  effect: null,
  parse: (args) => [`policy:${args.string(1)}`, args.string(2)],
  run({ keyspace: { programs } }, [key, value]) {
    if (value === '') programs.delete(key, 0);
    else programs.set(key, value, 0);
    return OK;
  },
});
