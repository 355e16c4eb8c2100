import type { LdapSettings } from '../base/ldap-settings.ts';

/** Who wants to log in. All are byte strings. */
export interface DirectoryQuestion {
  readonly name: string;
  readonly password: string;
  /** The groups that matter, by their distinguished names. */
  readonly groups: readonly string[];
}

/**
 * `member`: the password is right, and these of the groups have the person.
 * `stranger`: there is nobody of this name, or in none of the groups.
 * `refused`: this login is wrong, which says nothing about the person.
 * `incomplete`: a server answers, but refers to another one for this name.
 * `failed`: nobody could tell.
 */
export type DirectoryAnswer =
  | { readonly kind: 'member'; readonly groups: readonly string[] }
  | { readonly kind: 'stranger' | 'refused' | 'incomplete' | 'failed'; readonly reason: string };

/** A directory of people (LDAP). */
export interface Directory {
  /** Calls `done` once, later, within the time that the settings give. */
  ask(
    settings: LdapSettings,
    question: DirectoryQuestion,
    done: (answer: DirectoryAnswer) => void,
  ): void;
}
