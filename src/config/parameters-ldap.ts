import type { LdapSettings } from '../base/ldap-settings.ts';
import type { ParameterOf } from './parameter.ts';

const MAX_SECONDS = 600;

/** Accounts from a directory: those parameters of the module valkey-ldap that are needed, and the roles. */
export const LDAP_PARAMETERS: {
  readonly [K in keyof LdapSettings]: ParameterOf<LdapSettings[K]>;
} = {
  ldapServers: {
    name: 'ldap.servers',
    type: 'string',
    default: '',
    format: 'ldap-servers',
    words: true,
    change: 'any-time',
    text: 'URLs of LDAP servers, separated by spaces and tried in order. Empty: no LDAP logins.',
  },
  ldapUseStarttls: {
    name: 'ldap.use_starttls',
    type: 'bool',
    default: false,
    change: 'any-time',
    text: 'Encrypt connections to `ldap://` servers (STARTTLS). Those to `ldaps://` always are.',
  },
  ldapTlsCaCertPath: {
    name: 'ldap.tls_ca_cert_path',
    type: 'string',
    default: '',
    format: 'path',
    change: 'any-time',
    text: 'CA certificates for the LDAP servers (PEM). Empty: those of Node.js.',
  },
  ldapSearchBindDn: {
    name: 'ldap.search_bind_dn',
    type: 'string',
    default: '',
    words: true,
    change: 'any-time',
    text: 'DN of the search account; needs `ldap.search_bind_passwd`. Empty: search anonymously.',
  },
  ldapSearchBindPasswd: {
    name: 'ldap.search_bind_passwd',
    type: 'string',
    default: '',
    sensitive: true,
    change: 'any-time',
    text: 'Password of `ldap.search_bind_dn`.',
  },
  ldapSearchBase: {
    name: 'ldap.search_base',
    type: 'string',
    default: '',
    words: true,
    change: 'any-time',
    text: 'DN of the subtree that holds the accounts.',
  },
  ldapSearchFilter: {
    name: 'ldap.search_filter',
    type: 'string',
    default: 'objectClass=*',
    format: 'ldap-filter',
    words: true,
    change: 'any-time',
    text: 'Filter that an account must also match.',
  },
  ldapSearchAttribute: {
    name: 'ldap.search_attribute',
    type: 'string',
    default: 'uid',
    format: 'ldap-attribute',
    change: 'any-time',
    text: 'Attribute that holds the name to log in with.',
  },
  ldapGroupRoles: {
    name: 'ldap.group_roles',
    type: 'string',
    default: '',
    format: 'ldap-group-roles',
    words: true,
    change: 'any-time',
    text: 'Groups and the role that their members get: `cn=staff,dc=example,dc=org reader`; separated by semicolons.',
  },
  ldapTimeoutConnection: {
    name: 'ldap.timeout_connection',
    type: 'int',
    default: 10,
    min: 1,
    max: MAX_SECONDS,
    unit: 's',
    change: 'any-time',
    text: 'Timeout for connecting to an LDAP server.',
  },
  ldapTimeoutLdapOperation: {
    name: 'ldap.timeout_ldap_operation',
    type: 'int',
    default: 10,
    min: 1,
    max: MAX_SECONDS,
    unit: 's',
    change: 'any-time',
    text: 'Timeout for the LDAP operations of one login.',
  },
};

/** Why these settings cannot be used together, or null. */
export function ldapProblem(settings: LdapSettings): string | null {
  const { ldapServers, ldapSearchBindDn, ldapSearchBindPasswd } = settings;
  if (ldapServers === '' || ldapSearchBindDn === '' || ldapSearchBindPasswd !== '') return null;
  return 'ldap.search_bind_dn needs ldap.search_bind_passwd, or the bind would be anonymous. Set both or neither';
}
