import { messageOf } from '../base/message-of.ts';
import { NO_CERTIFICATES } from '../base/tls-settings.ts';
import { readPasswordFile } from '../config/password-file.ts';
import { toByteString } from '../config/words.ts';
import { readBytes } from '../world/rewrite-file.ts';
import type { Network, World } from '../world/world.ts';
import type { Options } from './options.ts';
import { type AdminTools, UsageError } from './tools.ts';

/** Environment variable that keeps the password off the command line, where others can see it. */
export const PASSWORD_VARIABLE = 'BALSA_PASSWORD';
export const SOURCE_PASSWORD_VARIABLE = 'BALSA_SOURCE_PASSWORD';

/** As in redis-cli. */
const CERTIFICATE_OPTIONS: readonly string[] = ['cacert', 'cert', 'key'];
export const LOGIN_OPTIONS: readonly string[] = ['user', 'password', ...CERTIFICATE_OPTIONS];
export const LOGIN_HELP: string = `  --user NAME           ACL user; default: default
  --password WORD       password; prefer the environment variable ${PASSWORD_VARIABLE}, or a file
                        named in ${PASSWORD_VARIABLE}_FILE
  --tls                 connect with TLS
  --cacert FILE         CA certificate to verify the servers with
  --cert FILE           client certificate
  --key FILE            private key of the client certificate`;

/** How to get into the servers of one deployment. User and password are byte strings. */
export interface Login {
  readonly world: World;
  readonly tls: boolean;
  /** Empty: AUTH names no user, as Redis before 6 requires. */
  readonly user: string;
  readonly password: string;
  /** Says how to give a password. */
  readonly hint: string;
}

/** `prefix`: that of the options for a second deployment, which gets only its own password. */
export function loginOf(tools: AdminTools, options: Options, prefix: '' | 'source-' = ''): Login {
  const { world } = tools;
  const { values } = options;
  const variable = prefix === '' ? PASSWORD_VARIABLE : SOURCE_PASSWORD_VARIABLE;
  useCertificates(world.network, options);
  return {
    world,
    tls: values.has(`${prefix}tls`),
    user: toByteString(values.get(`${prefix}user`) ?? ''),
    password: passwordOf(tools, values.get(`${prefix}password`), variable),
    hint: `set ${variable} or use --${prefix}password`,
  };
}

/** The option, else the variable, else the file that `VARIABLE_FILE` names. */
function passwordOf(tools: AdminTools, option: string | undefined, variable: string): string {
  const given = option ?? (tools.environment(variable) || undefined);
  const path = tools.environment(`${variable}_FILE`);
  if (given !== undefined || !path) return toByteString(given ?? '');
  const password = readPasswordFile(path, () => readBytes(tools.world.files, path));
  if (password instanceof Error) throw new UsageError(`${variable}_FILE: ${password.message}`);
  return password;
}

/** For balsa's nodes. With the user's name, a node that has no password yet accepts the login too. */
export function nodeLoginOf(tools: AdminTools, options: Options): Login {
  const login = loginOf(tools, options);
  return { ...login, user: login.password === '' ? '' : login.user || 'default' };
}

function useCertificates(network: Network, { values }: Options): void {
  if (!values.has('tls') && !values.has('source-tls')) {
    const stray = CERTIFICATE_OPTIONS.find((name) => values.has(name));
    if (stray !== undefined) throw new UsageError(`--${stray} needs --tls`);
    return;
  }
  try {
    const given = {
      ...NO_CERTIFICATES,
      tlsCaCertFile: values.get('cacert') ?? '',
      tlsCertFile: values.get('cert') ?? '',
      tlsKeyFile: values.get('key') ?? '',
    };
    // If one has expired, the node will say so.
    network.useTls(given, () => {});
  } catch (error) {
    throw new UsageError(messageOf(error));
  }
}
