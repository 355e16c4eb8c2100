import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { Client, Entry, Filter } from 'ldapts';
import type { LdapSettings } from '../base/ldap-settings.ts';
import { messageOf } from '../base/message-of.ts';
import { normalizeTextFile } from '../base/text-file.ts';
import type { Directory, DirectoryAnswer, DirectoryQuestion } from './directory.ts';

type Library = typeof import('ldapts');

const MS_PER_SECOND = 1000;
/**
 * Results of a bind that are about the account: constraintViolation (locked), noSuchObject,
 * inappropriateAuthentication, invalidCredentials, insufficientAccessRights. Others are about the server.
 */
const LOGIN_REFUSALS: readonly number[] = [19, 32, 48, 49, 50];
const AMBIGUOUS: DirectoryAnswer = { kind: 'refused', reason: 'several entries match this name' };

class IncompleteSearch extends Error {}

function textOf(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('utf8');
}

/** Asks servers by LDAP. The library is loaded with the first question: most nodes never have one. */
export class RealDirectory implements Directory {
  ask(
    settings: LdapSettings,
    question: DirectoryQuestion,
    done: (answer: DirectoryAnswer) => void,
  ): void {
    // As they are now: they may change while the servers are asked.
    askServers({ ...settings }, question)
      .catch((error): DirectoryAnswer => ({ kind: 'failed', reason: messageOf(error) }))
      // Not in the promise: what `done` throws is a bug, and must end the process.
      .then((answer) => setImmediate(done, answer));
  }
}

/** The first server that can tell decides. */
async function askServers(
  settings: LdapSettings,
  question: DirectoryQuestion,
): Promise<DirectoryAnswer> {
  // Without a password a directory lets everybody in, as nobody.
  if (question.password === '') return { kind: 'refused', reason: 'the password is empty' };
  const library = await import('ldapts');
  const reasons: string[] = [];
  let kind: 'failed' | 'incomplete' = 'failed';
  for (const url of settings.ldapServers.split(' ').filter((word) => word !== '')) {
    try {
      return await askServer(library, { url, settings, question });
    } catch (error) {
      if (error instanceof IncompleteSearch) kind = 'incomplete';
      reasons.push(`${url}: ${reasonOf(error)}`);
    }
  }
  return { kind, reason: reasons.join('; ') };
}

/** Servers often answer with a number alone. The library has named its errors after what these mean. */
function reasonOf(error: unknown): string {
  const text = messageOf(error).replaceAll('\n', ' ').trim();
  if (!(error instanceof Error && text.startsWith('Code: '))) return text;
  const words = error.name.replace(/Error$/, '').replace(/([a-z])([A-Z])/g, '$1 $2');
  return `${words.toLowerCase()} (${text})`;
}

interface Visit {
  readonly url: string;
  readonly settings: LdapSettings;
  readonly question: DirectoryQuestion;
}

async function askServer(library: Library, visit: Visit): Promise<DirectoryAnswer> {
  const { url, settings } = visit;
  const connectTimeout = settings.ldapTimeoutConnection * MS_PER_SECOND;
  const timeout = settings.ldapTimeoutLdapOperation * MS_PER_SECOND;
  const isSecure = url.toLowerCase().startsWith('ldaps:');
  const tls = isSecure || settings.ldapUseStarttls ? encryptionFor(visit) : null;
  const client = new library.Client({
    url,
    connectTimeout,
    timeout,
    ...(isSecure && tls !== null ? { tlsOptions: tls } : {}),
  });
  let timer: NodeJS.Timeout | undefined;
  // The library has no limit for a handshake, nor for all steps together.
  const tooLate = new Promise<never>((_, reject) => {
    const give = (): void => reject(new Error('timed out'));
    timer = setTimeout(give, connectTimeout + timeout);
  });
  try {
    if (!isSecure && tls !== null) await Promise.race([client.startTLS(tls), tooLate]);
    return await Promise.race([new Conversation(library, client, visit).hold(), tooLate]);
  } finally {
    clearTimeout(timer);
    client.unbind().catch(() => {});
  }
}

function encryptionFor({ url, settings }: Visit): ConnectionOptions {
  const host = new URL(url).hostname.replace(/^\[(.*)\]$/, '$1');
  const { ldapTlsCaCertPath: path } = settings;
  return {
    host,
    ...(isIP(host) === 0 ? { servername: host } : {}),
    ...(path === '' ? {} : { ca: normalizeTextFile(readFileSync(path, 'latin1')) }),
  };
}

/** What is asked on one connection. */
class Conversation {
  readonly #library: Library;
  readonly #client: Client;
  readonly #settings: LdapSettings;
  readonly #question: DirectoryQuestion;
  readonly #mustStayConnected: boolean;

  constructor(library: Library, client: Client, { settings, question }: Visit) {
    this.#library = library;
    this.#client = client;
    this.#settings = settings;
    this.#question = question;
    this.#mustStayConnected = client.isConnected;
  }

  /** The groups come before the password, because only the account for searching may see them. */
  async hold(): Promise<DirectoryAnswer> {
    const { ldapSearchBindDn: account, ldapSearchBindPasswd: password } = this.#settings;
    if (account !== '') await this.#bindSearcher(textOf(account), textOf(password));
    const found = await this.#findPerson();
    if ('kind' in found) return found;
    const { dn } = found;
    const groups: string[] = [];
    for (const group of this.#question.groups) {
      if (await this.#hasMember(group, dn)) groups.push(group);
    }
    if (groups.length === 0) {
      return { kind: 'stranger', reason: `${dn} is in no group of ldap.group_roles` };
    }
    try {
      await this.#bind(dn, textOf(this.#question.password));
    } catch (error) {
      if (!(error instanceof this.#library.ResultCodeError)) throw error;
      if (!LOGIN_REFUSALS.includes(error.code)) throw error;
      return { kind: 'refused', reason: `${dn}: ${reasonOf(error)}` };
    }
    return { kind: 'member', groups };
  }

  async #bindSearcher(account: string, password: string): Promise<void> {
    // RFC 4513, 5.1.2: such a bind succeeds, as anonymous.
    if (password === '') throw new Error('ldap.search_bind_passwd is empty');
    try {
      await this.#bind(account, password);
    } catch (error) {
      if (!(error instanceof this.#library.ResultCodeError)) throw error;
      throw new Error(`${account}: ${reasonOf(error)}`, { cause: error });
    }
  }

  async #bind(dn: string, password: string): Promise<void> {
    this.#check();
    await this.#client.bind(dn, password);
  }

  /** After STARTTLS the library would connect again without encryption. */
  #check(): void {
    if (this.#mustStayConnected && !this.#client.isConnected) {
      throw new Error('connection lost');
    }
  }

  async #findPerson(): Promise<{ readonly dn: string } | DirectoryAnswer> {
    const { AndFilter, EqualityFilter, FilterParser, SizeLimitExceededError } = this.#library;
    const { ldapSearchAttribute: attribute, ldapSearchBase, ldapSearchFilter } = this.#settings;
    const { name } = this.#question;
    // The name is a value of its own and never part of a text: no character in it has a meaning.
    const isNamed = new EqualityFilter({ attribute, value: Buffer.from(name, 'latin1') });
    const filter = new AndFilter({
      filters: [FilterParser.parseString(textOf(ldapSearchFilter)), isNamed],
    });
    let entries: readonly Entry[];
    try {
      entries = await this.#search(textOf(ldapSearchBase), 'sub', filter, attribute);
    } catch (error) {
      if (error instanceof SizeLimitExceededError) return AMBIGUOUS;
      throw error;
    }
    const [entry] = entries;
    if (entry === undefined || entry.dn === '') {
      return { kind: 'stranger', reason: 'no entry matches this name' };
    }
    if (entries.length > 1) return AMBIGUOUS;
    // To the directory `Ann` is `ann`. Here each spelling would be a user of its own.
    const names = valuesOf(entry);
    if (names.includes(textOf(name))) return { dn: entry.dn };
    if (names.length === 0)
      throw new Error(`the search account cannot read ${attribute} of ${entry.dn}`);
    return {
      kind: 'refused',
      reason: `names are case-sensitive, and the entry has ${names.join(', ')}`,
    };
  }

  /** The server compares the names, which can be written in several ways. */
  async #hasMember(group: string, dn: string): Promise<boolean> {
    const { EqualityFilter, OrFilter, NoSuchObjectError } = this.#library;
    const filters = ['member', 'uniqueMember'].map(
      (attribute) => new EqualityFilter({ attribute, value: dn }),
    );
    try {
      const found = await this.#search(textOf(group), 'base', new OrFilter({ filters }), '1.1');
      return found.length > 0;
    } catch (error) {
      // A group that was deleted has no members.
      if (error instanceof NoSuchObjectError) return false;
      throw error;
    }
  }

  async #search(
    base: string,
    scope: 'base' | 'sub',
    filter: Filter,
    attribute: string,
  ): Promise<readonly Entry[]> {
    this.#check();
    // Given a size limit, the library would hide that the server has cut the result short.
    const options = { scope, filter, attributes: [attribute] };
    const { searchEntries, searchReferences } = await this.#client.search(base, options);
    // Active Directory adds references to most results, so they matter only if nothing was found.
    if (searchEntries.length === 0 && searchReferences.length > 0) {
      throw new IncompleteSearch(
        `the search is incomplete: referrals are not followed (${searchReferences.join(' ')}). ` +
          'Check ldap.search_base and ldap.servers',
      );
    }
    return searchEntries;
  }
}

/** One attribute was asked for, which the server may return under another of its names. */
function valuesOf(entry: Entry): readonly string[] {
  return Object.entries(entry).flatMap(([name, values]) =>
    name === 'dn' ? [] : [values].flat().map(String),
  );
}
