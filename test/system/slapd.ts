import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type LaunchedProcess, launch } from '../support/launch.ts';
import type { TestCertificates } from '../support/test-certificates.ts';

const SLAPD = '/usr/sbin/slapd';
const SCHEMAS = '/etc/ldap/schema';
const MODULES = '/usr/lib/ldap';

/** Why there can be no directory here; false: there can. */
export const NO_SLAPD: string | false = existsSync(SLAPD) ? false : 'slapd is not installed';

export const BASE = 'dc=example,dc=org';
export const SEARCHER: string = `cn=searcher,${BASE}`;

function entry(dn: string, lines: readonly string[]): string {
  return [`dn: ${dn}`, ...lines, ''].join('\n');
}

function person(name: string): string {
  const words = ['objectClass: inetOrgPerson', `cn: ${name}`, `sn: ${name}`, `uid: ${name}`];
  return entry(`uid=${name},ou=people,${BASE}`, [...words, `userPassword: ${name}-secret`]);
}

function unit(name: string): string {
  return entry(`ou=${name},${BASE}`, ['objectClass: organizationalUnit', `ou: ${name}`]);
}

/** A real directory, in a folder and a process of its own. Passwords are `NAME-secret`. */
export class Slapd {
  readonly #folder: string;
  readonly #port: number;
  readonly #certificates: TestCertificates;
  #process: LaunchedProcess | null = null;

  constructor(folder: string, port: number, certificates: TestCertificates) {
    this.#folder = folder;
    this.#port = port;
    this.#certificates = certificates;
  }

  get url(): string {
    return `ldap://127.0.0.1:${this.#port}`;
  }

  get secureUrl(): string {
    return `ldaps://127.0.0.1:${this.#port + 1}`;
  }

  /** `ann` is a reader; `bob` is in no group. */
  async start(): Promise<void> {
    const data = path.join(this.#folder, 'data');
    mkdirSync(data, { recursive: true });
    const config = path.join(this.#folder, 'slapd.conf');
    const schemas = ['core', 'cosine', 'inetorgperson'];
    const lines = [
      ...schemas.map((name) => `include ${SCHEMAS}/${name}.schema`),
      `modulepath ${MODULES}`,
      'moduleload back_mdb',
      `TLSCACertificateFile ${this.#certificates.file('ca.crt')}`,
      `TLSCertificateFile ${this.#certificates.file('node.crt')}`,
      `TLSCertificateKeyFile ${this.#certificates.file('node.key')}`,
      'database mdb',
      `suffix ${BASE}`,
      `directory ${data}`,
      `rootdn ${SEARCHER}`,
      'rootpw searcher-secret',
      'access to attrs=userPassword by anonymous auth by * none',
      'access to * by * none',
    ];
    writeFileSync(config, `${lines.join('\n')}\n`);
    const readers = ['objectClass: groupOfNames', 'cn: all readers'];
    const entries = [
      entry(BASE, [
        'objectClass: dcObject',
        'objectClass: organization',
        'o: example',
        'dc: example',
      ]),
      unit('people'),
      unit('groups'),
      ...['ann', 'bob', 'eve'].map(person),
      entry(`cn=all readers,ou=groups,${BASE}`, [
        ...readers,
        ...['ann', 'eve'].map((name) => `member: uid=${name},ou=people,${BASE}`),
      ]),
    ];
    const options = ['-T', 'add', '-f', config];
    execFileSync(SLAPD, options, { input: entries.join('\n'), stdio: ['pipe', 'ignore', 'pipe'] });
    const urls = `${this.url} ${this.secureUrl}`;
    this.#process = launch([SLAPD, '-d', '0', '-f', config, '-h', urls]);
    await this.#process.until('slapd to answer', () => {
      this.run('ldapsearch', ['-b', BASE, '-s', 'base'], '');
      return true;
    });
  }

  /** One of the programs in `ldap-utils`, as the account that may do everything. */
  run(program: string, options: readonly string[], input: string): void {
    const login = ['-x', '-H', this.url, '-D', SEARCHER, '-w', 'searcher-secret'];
    execFileSync(program, [...login, ...options], { input, stdio: ['pipe', 'ignore', 'ignore'] });
  }

  leaveGroup(name: string): void {
    const change = ['changetype: modify', 'delete: member'];
    const member = `member: uid=${name},ou=people,${BASE}`;
    this.run('ldapmodify', [], entry(`cn=all readers,ou=groups,${BASE}`, [...change, member]));
  }

  /** SIGSTOP: it takes connections and says nothing. */
  signal(name: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void {
    if (name === 'SIGSTOP') this.#process?.pause();
    else this.#process?.signal(name);
  }
}
