import { type FeatureLevel, NEWEST_LEVEL } from '../../base/feature-level.ts';
import type { Args } from '../../resp/args.ts';
import type { Command, CommandLookup, PrefixUse } from '../command.ts';
import { type Denial, Selector, SPACE, SYNTAX } from './selector.ts';

const BAD_HASH =
  'The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters';
const NO_SUCH_PASSWORD = 'The password you are trying to remove from the user does not exist';
const NO_SUCH_ROLE = 'The user does not have this role';
const HASH = /^[0-9a-f]{64}$/;
/** `role:` or `norole:`, and behind it the name of a user. */
const ROLE = /^(no)?role:/i;
/** Which denial to tell of if each selector has another one; of equal ones, the later argument's. */
const WEIGHTS: Readonly<Record<Denial['reason'], number>> = { command: 1, key: 2, channel: 3 };

/** A user and what it may do. Passwords are SHA-256 hashes. */
export class User {
  isOn = false;
  needsNoPassword = false;
  #skipsPayloadChecks = false;
  #isFromDirectory = false;
  readonly #passwords: Set<string> = new Set();
  #selectors: [root: Selector, ...others: Selector[]];
  readonly #roles: Set<string> = new Set();
  /** Its own selectors and those of its roles; null: nobody has looked the roles up. */
  #all: readonly Selector[] | null = null;
  readonly #level: FeatureLevel;

  constructor(level: FeatureLevel = NEWEST_LEVEL) {
    this.#level = level;
    this.#selectors = [new Selector(level)];
  }

  /** A user with these rules, which were accepted before. */
  static of(rules: readonly string[], table: CommandLookup, level?: FeatureLevel): User {
    const user = new User(level);
    for (const rule of rules) user.apply(rule, table);
    return user;
  }

  /** It may do everything: nothing needs to be checked. */
  get isUnlimited(): boolean {
    return (this.#all ?? this.#selectors).some((selector) => selector.isUnlimited);
  }

  /** One of its selectors has all keys and all channels. */
  get hasAllData(): boolean {
    return (this.#all ?? this.#selectors).some((selector) => selector.hasAllData);
  }

  /** Names of the users whose rights it has besides its own. */
  get roles(): ReadonlySet<string> {
    return this.#roles;
  }

  /** Adds what its roles allow: only their own selectors, because roles are not nested. */
  lend(roles: readonly User[]): void {
    this.#all = [...this.#selectors, ...roles.flatMap((role) => role.#selectors)];
  }

  /** The directory decides whether it may log in. Whoever gives it a password, or locks it, takes it over. */
  get isOfDirectory(): boolean {
    return (
      this.#isFromDirectory && this.isOn && !this.needsNoPassword && this.#passwords.size === 0
    );
  }

  get passwords(): ReadonlySet<string> {
    return this.#passwords;
  }

  /** Follows one rule of ACL SETUSER, with hashes for passwords. Returns what is wrong with it, or null. */
  apply(rule: string, table: CommandLookup): string | null {
    switch (rule.toLowerCase()) {
      case 'on':
      case 'off':
        this.isOn = rule.toLowerCase() === 'on';
        return null;
      case 'nopass':
        this.needsNoPassword = true;
        this.#passwords.clear();
        return null;
      case 'resetpass':
        this.needsNoPassword = false;
        this.#passwords.clear();
        return null;
      case 'directory':
        this.#isFromDirectory = true;
        return null;
      case 'sanitize-payload':
      case 'skip-sanitize-payload':
        this.#skipsPayloadChecks = rule.toLowerCase().startsWith('skip');
        return null;
      case 'clearselectors':
        this.#selectors = [this.#selectors[0]];
        return null;
      case 'resetroles':
        this.#roles.clear();
        return null;
      case 'reset':
        this.#reset();
        return null;
    }
    if (ROLE.test(rule)) return this.#changeRole(rule);
    if (rule.startsWith('#') || rule.startsWith('!')) return this.#changePassword(rule);
    if (rule.startsWith('(')) return this.#addSelector(rule, table);
    return this.#selectors[0].apply(rule, table);
  }

  #reset(): void {
    this.isOn = false;
    this.needsNoPassword = false;
    this.#skipsPayloadChecks = false;
    this.#isFromDirectory = false;
    this.#passwords.clear();
    this.#selectors = [new Selector(this.#level)];
    this.#roles.clear();
  }

  #changeRole(rule: string): string | null {
    const name = rule.slice(rule.indexOf(':') + 1);
    if (name === '' || SPACE.test(name)) return SYNTAX;
    if (/^no/i.test(rule)) return this.#roles.delete(name) ? null : NO_SUCH_ROLE;
    this.#roles.add(name);
    return null;
  }

  #changePassword(rule: string): string | null {
    const hash = rule.slice(1);
    if (!HASH.test(hash)) return BAD_HASH;
    if (rule.startsWith('!')) return this.#passwords.delete(hash) ? null : NO_SUCH_PASSWORD;
    this.#passwords.add(hash);
    this.needsNoPassword = false;
    return null;
  }

  #addSelector(rule: string, table: CommandLookup): string | null {
    if (!/^\([^()]*\)$/.test(rule)) return SYNTAX;
    const selector = new Selector(this.#level);
    for (const part of rule.slice(1, -1).split(' ')) {
      if (part === '') continue;
      const problem = selector.apply(part, table);
      if (problem !== null) return problem;
    }
    this.#selectors.push(selector);
    return null;
  }

  /** Null: it may run this command. */
  check(command: Command, args: Args): Denial | null {
    let worst: Denial | null = null;
    for (const selector of this.#all ?? this.#selectors) {
      const denial = selector.check(command, args);
      if (denial === null) return null;
      const more = worst === null ? 1 : WEIGHTS[denial.reason] - WEIGHTS[worst.reason];
      if (more > 0 || (more === 0 && denial.at > (worst?.at ?? 0))) worst = denial;
    }
    return worst;
  }

  /** Whether it may hear what is sent there. */
  opensChannel(name: string, isPattern: boolean): boolean {
    return (this.#all ?? this.#selectors).some((one) => one.opensChannel(name, isPattern));
  }

  opensPrefixes(use: PrefixUse): boolean {
    return (this.#all ?? this.#selectors).some((one) => one.opensPrefixes(use));
  }

  readsKey(key: string): boolean {
    return (this.#all ?? this.#selectors).some((one) => one.readsKey(key));
  }

  get flags(): readonly string[] {
    const flags = [this.isOn ? 'on' : 'off'];
    if (this.needsNoPassword) flags.push('nopass');
    if (this.#isFromDirectory) flags.push('directory');
    if (this.#skipsPayloadChecks) flags.push('skip-sanitize-payload');
    return flags;
  }

  get root(): Selector {
    return this.#selectors[0];
  }

  get others(): readonly Selector[] {
    return this.#selectors.slice(1);
  }

  /** Rules that make the same user, as ACL LIST and files have them. */
  describe(): string {
    const hashes = [...this.#passwords].map((hash) => `#${hash}`);
    const others = this.others.map((selector) => `(${selector.describe()})`);
    const roles = [...this.#roles].map((name) => `role:${name}`);
    return [...this.flags, ...hashes, this.root.describe(), ...others, ...roles].join(' ');
  }
}

/** Splits rules as they stand in a line: what is in parentheses is one. */
export function splitRules(text: string): readonly string[] {
  return text.match(/\([^)]*\)?|[^ \t-\r]+/g) ?? [];
}

/**
 * Puts rules together that came as several arguments: `(+get` `~x)`. `open`: a parenthesis that is never
 * closed, and what follows it.
 */
export function joinSelectors(
  rules: readonly string[],
): readonly string[] | { readonly open: string } {
  const joined: string[] = [];
  let open: string[] | null = null;
  for (const rule of rules) {
    if (open === null && !rule.startsWith('(')) {
      joined.push(rule);
      continue;
    }
    open = [...(open ?? []), rule];
    if (!rule.endsWith(')')) continue;
    joined.push(open.join(' '));
    open = null;
  }
  return open === null ? joined : { open: open.join(' ') };
}

/** Keeps the rules that pass, also inside selectors. */
export function filterRules(
  rules: readonly string[],
  passes: (rule: string) => boolean,
): readonly string[] {
  return rules
    .filter(passes)
    .map((rule) =>
      /^\(.*\)$/s.test(rule) ? `(${rule.slice(1, -1).split(' ').filter(passes).join(' ')})` : rule,
    );
}
