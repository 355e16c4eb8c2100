import type { DirectoryAnswer, DirectoryQuestion } from '../../../../src/world/directory.ts';
import { DIRECTORY_USER } from '../keys.ts';

export const PASSWORD = 'of-lee';

/** The model of an LDAP server. */
class Directory {
  /** One of the roles; `gone`: the account is deleted; `down`: the directory does not answer. */
  state = 'gone';

  answer({ name, password, groups }: DirectoryQuestion): DirectoryAnswer {
    if (name !== DIRECTORY_USER || this.state === 'gone')
      return { kind: 'stranger', reason: 'no such entry' };
    if (this.state === 'down') return { kind: 'failed', reason: 'connection refused' };
    if (password !== PASSWORD) return { kind: 'refused', reason: 'invalid credentials' };
    return { kind: 'member', groups: groups.filter((group) => group === `cn=${this.state}`) };
  }
}

export const newDirectory = (): Directory => new Directory();
