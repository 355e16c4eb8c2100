import { constants, createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { createSecureContext, DEFAULT_CIPHERS, type SecureContextOptions } from 'node:tls';
import { messageOf } from '../../base/message-of.ts';
import { normalizeTextFile } from '../../base/text-file.ts';
import type { TlsSettings } from '../../base/tls-settings.ts';

/** Certificates and rules, read and checked, as Node.js takes them. */
export interface TlsMaterial {
  /** Null: without a certificate no encrypted connection can be accepted. */
  readonly accepting: SecureContextOptions | null;
  readonly opening: SecureContextOptions;
  /** All files and folders that were read. */
  readonly sources: readonly string[];
  /** What an operator should know. */
  readonly warnings: readonly string[];
  readonly expiries: readonly Expiry[];
}

export interface Expiry {
  readonly use: 'server' | 'client' | 'ca';
  /** Milliseconds since the Unix epoch. */
  readonly expiresAt: number;
}

const PROTOCOLS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const;
const FORBIDDING: readonly number[] = [
  constants.SSL_OP_NO_TLSv1,
  constants.SSL_OP_NO_TLSv1_1,
  constants.SSL_OP_NO_TLSv1_2,
  constants.SSL_OP_NO_TLSv1_3,
];
const CERTIFICATE =
  /-----BEGIN (?:TRUSTED )?CERTIFICATE-----[^-]+-----END (?:TRUSTED )?CERTIFICATE-----/g;
const [NEW_SUITES, OLD_CIPHERS] = splitCiphers(DEFAULT_CIPHERS);

/** Reads what `settings` name. Throws an error that names parameter and file. */
export function readTls(settings: TlsSettings): TlsMaterial {
  const sources: string[] = [];
  const warnings: string[] = [];
  const authorities = readAuthorities(settings, sources);
  const rules = { ...readRules(settings), ...(authorities.length > 0 && { ca: authorities }) };
  const { tlsCertFile, tlsClientCertFile, tlsDhParamsFile } = settings;
  const own = tlsCertFile === '' ? null : readIdentity('tls-', settings, { sources, warnings });
  const client =
    tlsClientCertFile === ''
      ? own
      : readIdentity('tls-client-', clientIdentity(settings), { sources, warnings });
  if (own !== null && authorities.length === 0 && settings.tlsAuthClients !== 'no') {
    throw new Error(
      `tls-auth-clients ${settings.tlsAuthClients} needs tls-ca-cert-file or tls-ca-cert-dir, to check the certificates ` +
        'of clients; `no` lets clients in without one',
    );
  }
  const dhparam =
    tlsDhParamsFile === '' ? 'auto' : readSource('tls-dh-params-file', tlsDhParamsFile, sources);
  const accepting = own === null ? null : { ...rules, ...own, dhparam };
  const opening = { ...rules, ...client };
  for (const options of [accepting ?? {}, opening]) checkRules(options, settings);
  const expiries = [
    ...expiryOf('server', own?.cert),
    ...expiryOf('client', client === own ? undefined : client?.cert),
    ...expiryOf('ca', authorities.join('\n')),
  ];
  return { accepting, opening, sources, warnings, expiries };
}

/** A chain ends with its first certificate to expire; a set of authorities with its last. */
function expiryOf(use: Expiry['use'], pem: unknown): Expiry[] {
  const ends = (String(pem ?? '').match(CERTIFICATE) ?? []).flatMap((text) => {
    try {
      return [Date.parse(new X509Certificate(text).validTo)];
    } catch {
      return [];
    }
  });
  if (ends.length === 0) return [];
  return [{ use, expiresAt: use === 'ca' ? Math.max(...ends) : Math.min(...ends) }];
}

type Identity = Pick<TlsSettings, 'tlsCertFile' | 'tlsKeyFile' | 'tlsKeyFilePass'>;

function clientIdentity(settings: TlsSettings): Identity {
  return {
    tlsCertFile: settings.tlsClientCertFile,
    tlsKeyFile: settings.tlsClientKeyFile,
    tlsKeyFilePass: settings.tlsClientKeyFilePass,
  };
}

/** A certificate with its key. `prefix` begins the names of the parameters. */
function readIdentity(
  prefix: string,
  { tlsCertFile, tlsKeyFile, tlsKeyFilePass }: Identity,
  { sources, warnings }: { readonly sources: string[]; readonly warnings: string[] },
): SecureContextOptions {
  const certName = `${prefix}cert-file`;
  const keyName = `${prefix}key-file`;
  const cert = readSource(certName, tlsCertFile, sources);
  const certificate = parseCertificate(`${certName} ${tlsCertFile}`, cert);
  if (tlsKeyFile === '') throw new Error(`${certName} needs ${keyName}`);
  const key = readSource(keyName, tlsKeyFile, sources);
  const passphrase =
    tlsKeyFilePass === '' ? {} : { passphrase: Buffer.from(tlsKeyFilePass, 'latin1') };
  let privateKey: KeyObject;
  try {
    privateKey = createPrivateKey({ key, ...passphrase });
  } catch (error) {
    const hint = key.includes('ENCRYPTED') ? `: it is encrypted, see ${prefix}key-file-pass` : '';
    throw new Error(`${keyName} ${tlsKeyFile} cannot be used${hint} (${messageOf(error)})`);
  }
  if (!certificate.checkPrivateKey(privateKey)) {
    throw new Error(
      `${keyName} ${tlsKeyFile} does not belong to the certificate in ${tlsCertFile}`,
    );
  }
  const ends = Date.parse(certificate.validTo);
  if (ends < Date.now()) {
    warnings.push(`${certName} ${tlsCertFile} has expired: it was valid to ${certificate.validTo}`);
  }
  // A TLS context takes a passphrase only as text, and this one may be any bytes.
  return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }) };
}

function parseCertificate(what: string, text: string): X509Certificate {
  try {
    return new X509Certificate(text);
  } catch (error) {
    throw new Error(`${what} holds no certificate (${messageOf(error)}). Use a PEM file`);
  }
}

function readSource(name: string, file: string, sources: string[]): string {
  sources.push(file);
  try {
    return normalizeTextFile(readFileSync(file, 'latin1'));
  } catch (error) {
    throw new Error(`${name} cannot be read: ${messageOf(error)}`);
  }
}

function readAuthorities(
  { tlsCaCertFile, tlsCaCertDir }: TlsSettings,
  sources: string[],
): string[] {
  const found: string[] = [];
  if (tlsCaCertFile !== '') {
    const text = readSource('tls-ca-cert-file', tlsCaCertFile, sources);
    const certificates = text.match(CERTIFICATE) ?? [];
    if (certificates.length === 0) {
      throw new Error(`tls-ca-cert-file ${tlsCaCertFile} holds no certificate. Use a PEM file`);
    }
    for (const each of certificates) parseCertificate(`tls-ca-cert-file ${tlsCaCertFile}`, each);
    found.push(...certificates);
  }
  if (tlsCaCertDir !== '') found.push(...readFolder(tlsCaCertDir, sources));
  return found;
}

/** The certificates in a folder; a file without one is passed over. */
function readFolder(folder: string, sources: string[]): string[] {
  sources.push(folder);
  const found = new Set<string>();
  let names: string[];
  try {
    names = readdirSync(folder).sort();
  } catch (error) {
    throw new Error(`tls-ca-cert-dir cannot be read: ${messageOf(error)}`);
  }
  for (const name of names) {
    const file = path.join(folder, name);
    if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) continue;
    // Names that are hashes link to the same files.
    for (const each of readSource('tls-ca-cert-dir', file, sources).match(CERTIFICATE) ?? []) {
      found.add(each);
    }
  }
  if (found.size === 0) throw new Error(`tls-ca-cert-dir ${folder} holds no certificate`);
  return [...found];
}

function readRules(settings: TlsSettings): SecureContextOptions {
  const { tlsProtocols, tlsCiphers, tlsCiphersuites, tlsSessionCaching } = settings;
  const words = tlsProtocols === '' ? ['TLSv1.2', 'TLSv1.3'] : tlsProtocols.trim().split(/\s+/);
  const allowed = words.map((word) => {
    const at = PROTOCOLS.findIndex((name) => name.toLowerCase() === word.toLowerCase());
    if (at >= 0) return at;
    throw new Error(`tls-protocols ${tlsProtocols}: ${word} is none of ${PROTOCOLS.join(', ')}`);
  });
  let secureOptions = tlsSessionCaching ? 0 : constants.SSL_OP_NO_TICKET;
  for (const [at, option] of FORBIDDING.entries())
    if (!allowed.includes(at)) secureOptions |= option;
  const oldest = Math.min(...allowed);
  // What OpenSSL takes for safe excludes the two oldest protocols altogether.
  const old = `${tlsCiphers || OLD_CIPHERS}${oldest < 2 && !tlsCiphers.includes('@SECLEVEL') ? ':@SECLEVEL=0' : ''}`;
  return {
    ciphers: `${tlsCiphersuites || NEW_SUITES}:${old}`,
    minVersion: PROTOCOLS[oldest] ?? 'TLSv1.2',
    maxVersion: PROTOCOLS[Math.max(...allowed)] ?? 'TLSv1.3',
    honorCipherOrder: settings.tlsPreferServerCiphers,
    sessionTimeout: settings.tlsSessionCacheTimeout,
    secureOptions,
  };
}

/** Ciphers are only known to be wrong when they are used. */
function checkRules(options: SecureContextOptions, settings: TlsSettings): void {
  try {
    // Without `ca`, Node.js parses all its root certificates, which delays every start.
    createSecureContext({ ca: [], ...options });
  } catch (error) {
    const { tlsCiphers, tlsCiphersuites, tlsDhParamsFile } = settings;
    const given = Object.entries({
      'tls-ciphers': tlsCiphers,
      'tls-ciphersuites': tlsCiphersuites,
      'tls-dh-params-file': tlsDhParamsFile,
    });
    const named = given
      .filter(([, value]) => value !== '')
      .map(([name, value]) => `${name} ${value}`);
    throw new Error(`${named.join(', ') || 'TLS'}: ${messageOf(error)}`);
  }
}

/** Those of TLS 1.3, and those of the protocols before it. */
function splitCiphers(list: string): readonly [string, string] {
  const names = list.split(':');
  const suites = names.filter((name) => name.startsWith('TLS_'));
  return [suites.join(':'), names.filter((name) => !suites.includes(name)).join(':')];
}
