import type { Keyspace } from '../../keyspace/keyspace.ts';
import { keepText, storedText } from '../acl/stored-users.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { namesWith, noteChange } from '../definitions/stamps.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { ProgramMemo } from '../program-memo.ts';

/** The prefix of a parameter's name among the programs, and among the definitions that groups share. */
export const SETTING = 'setting:';
/** Written with every change, so that its version tells of changes. */
const CHANGED = 'settings:changed';

/** A parameter that CONFIG SET has given one value on all nodes. */
export interface StoredSetting {
  readonly name: string;
  readonly value: string;
  /** The index of the entry that has set it. */
  readonly version: number;
}

const versions: ProgramMemo<number, string> = new ProgramMemo(({ programs }, key) =>
  Math.max(0, programs.version(key)),
);

/** Changes whenever a setting does; 0: there is none. */
export function settingsVersion(keyspace: Keyspace): number {
  return versions.get(keyspace, CHANGED);
}

export function storedSettings(keyspace: Keyspace): StoredSetting[] {
  return namesWith(keyspace, SETTING).map((key) => ({
    name: key.slice(SETTING.length),
    value: storedText(keyspace, key) ?? '',
    version: keyspace.programs.version(key),
  }));
}

export function putSetting(keyspace: Keyspace, item: string, value: string): void {
  keepText(keyspace, item, value, 0);
  keyspace.programs.set(CHANGED, 'yes', 0);
}

/**
 * Exists from level 3 on. It stores texts without reading them, so a node of another release, with other
 * parameters, has the same dataset. Its reply is its index.
 */
export const setSettings: DataCommand = dataCommand<readonly string[]>({
  name: 'raft.settings',
  kind: 'write',
  arity: -3,
  flags: ['write', 'skip_slowlog'],
  group: 'raft',
  since: '0.3.0',
  summary: 'Sets parameters for all nodes.',
  complexity: 'O(N) with N parameters',
  syntax: 'name value [name value ...]',
  // Like a change of users, it is answered once the other nodes have it.
  changesUsersFor: 'config|set',
  effect: null,
  parse: (args) => (args.count % 2 === 1 ? readStrings(args, 1) : SYNTAX_ERROR),
  run({ keyspace }, words) {
    for (let i = 0; i < words.length; i += 2) {
      putSetting(keyspace, SETTING + words[i], words[i + 1] as string);
      noteChange(keyspace, SETTING + words[i]);
    }
    return keyspace.index;
  },
});
