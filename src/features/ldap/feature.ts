import { ldapProblem } from '../../config/parameters-ldap.ts';
import { DirectoryLogins } from '../../server/access/directory-logins.ts';
import type { Core, Feature } from '../../server/feature.ts';

/** Lets an LDAP directory decide about the logins of users that are not defined in the cluster. */
export function ldap(core: Core): Feature {
  return { settingsProblem: ldapProblem, services: { logins: new DirectoryLogins(core) } };
}
