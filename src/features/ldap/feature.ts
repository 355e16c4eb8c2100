import { ldapProblem } from '../../config/parameters-ldap.ts';
import type { Core, Feature } from '../../server/feature.ts';
import { DirectoryLogins } from './directory-logins.ts';

/** Lets an LDAP directory decide about the logins of users that are not defined in the cluster. */
export function ldap(core: Core): Feature {
  return { settingsProblem: ldapProblem, services: { logins: new DirectoryLogins(core) } };
}
