import { messageOf } from '../base/message-of.ts';
import { normalizeTextFile } from '../base/text-file.ts';

/** The parameters that a directive `NAME-file PATH` can set. */
const FROM_FILES: readonly string[] = [
  'requirepass',
  'masterauth',
  'raft.cluster-password',
  'ldap.search_bind_passwd',
];

/** The parameter that this directive reads from a file, if it is such a directive. */
export function parameterFromFile(directive: string): string | undefined {
  return FROM_FILES.find((name) => `${name}-file` === directive.toLowerCase());
}

/**
 * The password in a file, as a byte string without the final line ends. An empty file is an error: it is
 * usually a secret that was not delivered, and no password would leave the server open.
 */
export function readPasswordFile(path: string, read: (path: string) => string): string | Error {
  let password: string;
  try {
    password = normalizeTextFile(read(path)).replace(/\n[ \t\n]*$/, '');
  } catch (cause) {
    return new Error(`cannot read the password file '${path}': ${messageOf(cause)}`);
  }
  if (password !== '' && !password.includes('\n')) return password;
  const fault = password === '' ? 'is empty' : 'has several lines';
  return new Error(`the password file '${path}' ${fault}. Put only the password into it`);
}
