import type { TypeName } from '../../keyspace/collection.ts';
import { JsonError } from '../../keyspace/json/error.ts';
import { UNMETERED } from '../../keyspace/json/meter.ts';
import { parseJson } from '../../keyspace/json/parse.ts';
import { areEqual } from '../../keyspace/json/values.ts';
import { HIGHEST_LIMITS } from '../../keyspace/limits.ts';
import { mergeRegisters } from '../../keyspace/string/hyperloglog.ts';
import {
  looksLikeHyperloglog,
  MOST_SPARSE_BYTES,
  REGISTERS,
} from '../../keyspace/string/hyperloglog-format.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { printable, quoted } from '../../redis-files/problem.ts';
import type { Reply } from '../../resp/reply.ts';
import { fieldsOf, listOf, textOf } from '../connection.ts';
import type { Side } from './side.ts';

/** Elements, and bytes of a string, that are fetched at once. */
const PAGE = 1000;
const STRING_PAGE: number = 256 * 1024;
/** Before Redis 7.0 only the remaining time can be asked, at two different moments. */
const TTL_TOLERANCE_MS = 5000;

const LACKS_TYPE = 'balsa lacks the type';

/** Whether a finding is about a key that a migration has to leave behind. */
export function isLeftBehind(finding: string): boolean {
  return finding.startsWith('missing on ') && finding.includes(LACKS_TYPE);
}

/** What differs, or null. */
type Finding = Promise<string | null>;

/** Compares one key by its content, in pages: encodings and DUMP payloads differ between servers. */
export class KeyComparison {
  readonly #a: Side;
  readonly #b: Side;
  readonly #key: string;

  constructor(a: Side, b: Side, key: string) {
    this.#a = a;
    this.#b = b;
    this.#key = key;
  }

  async run(): Finding {
    const key = this.#key;
    const [type, other] = await Promise.all([this.#a.typeOf(key), this.#b.typeOf(key)]);
    if (type === 'none' && other === 'none') return null;
    if (other === 'none' && !Object.hasOwn(KeyComparison.#BY_TYPE, type))
      return `missing on ${this.#b.name}: ${LACKS_TYPE} ${printable(type)}`;
    if (type === 'none' || other === 'none')
      return `missing on ${type === 'none' ? this.#a.name : this.#b.name}`;
    if (type !== other) return `${withArticle(type)} and ${withArticle(other)}`;
    const [value, deadline] = await Promise.all([this.#value(type), this.#deadline()]);
    return value ?? deadline;
  }

  static readonly #BY_TYPE: Readonly<Record<TypeName, (key: KeyComparison) => Finding>> = {
    string: (key) => key.#string(),
    list: (key) => key.#ranges('LRANGE', 'element'),
    zset: (key) => key.#ranges('ZRANGE', 'member or score'),
    set: (key) => key.#set(),
    hash: (key) => key.#hash(),
    stream: (key) => key.#stream(),
    'ReJSON-RL': (key) => key.#document(),
    'MBbloom--': (key) => key.#filter(),
  };

  #value(type: string): Finding {
    if (Object.hasOwn(KeyComparison.#BY_TYPE, type))
      return KeyComparison.#BY_TYPE[type as TypeName](this);
    return Promise.resolve(`values of the type ${type} cannot be compared`);
  }

  /** Sends the command to both sides, with the key as its first argument. */
  #both(command: string, ...rest: readonly string[]): Promise<readonly [Reply, Reply]> {
    const words = [...command.split(' '), this.#key, ...rest];
    return Promise.all([this.#a.ask(this.#key, words), this.#b.ask(this.#key, words)]);
  }

  async #deadline(): Finding {
    const isExact = this.#a.tellsDeadlines && this.#b.tellsDeadlines;
    const [a = 0, b = 0] = (await this.#both(isExact ? 'PEXPIRETIME' : 'PTTL')).map(Number);
    const isClose = !isExact && a >= 0 && b >= 0 && Math.abs(a - b) <= TTL_TOLERANCE_MS;
    if (a === b || isClose) return null;
    const [first, second] = [a, b].map((time) => (time < 0 ? 'none' : `${time} ms`));
    return `${isExact ? 'expiry times' : 'times to live'} ${first} and ${second}`;
  }

  async #string(): Finding {
    for (let at = 0; ; at += STRING_PAGE) {
      // One byte more shows whether it goes on: a range behind the end would give the last byte.
      const [a, b] = (await this.#both('GETRANGE', `${at}`, `${at + STRING_PAGE}`)).map(textOf);
      if (a !== b) return at === 0 && haveSameRegisters(a, b) ? null : 'the strings differ';
      if (a === undefined || a.length <= STRING_PAGE) return null;
    }
  }

  async #ranges(command: 'LRANGE' | 'ZRANGE', what: string): Finding {
    const width = command === 'ZRANGE' ? 2 : 1;
    const options = width === 2 ? ['WITHSCORES'] : [];
    for (let at = 0; ; at += PAGE) {
      const [a = [], b = []] = (
        await this.#both(command, `${at}`, `${at + PAGE - 1}`, ...options)
      ).map(listOf);
      for (let i = 0; i < Math.max(a.length, b.length); i++) {
        // Releases spell the same score differently.
        const isSame = a[i] === b[i] || (i % width === 1 && Number(a[i]) === Number(b[i]));
        if (!isSame) return `another ${what} at position ${at + Math.floor(i / width)}`;
      }
      if (a.length < PAGE * width) return null;
    }
  }

  /** With equal sizes, it is enough that all of the first side is on the second. */
  async #scanned(
    commands: readonly [size: string, scan: string],
    look: (items: readonly string[]) => Finding,
  ): Finding {
    const [size, other] = await this.#both(commands[0]);
    if (size !== other) return `${size} and ${other} elements`;
    let cursor = '0';
    do {
      const words = [commands[1], this.#key, cursor, 'COUNT', `${PAGE}`];
      const [next = '0', items] = listOf(await this.#a.ask(this.#key, words));
      cursor = textOf(next);
      const texts = listOf(items).map(textOf);
      const finding = texts.length === 0 ? null : await look(texts);
      if (finding !== null) return finding;
    } while (cursor !== '0');
    return null;
  }

  #set(): Finding {
    const key = this.#key;
    return this.#scanned(['SCARD', 'SSCAN'], async (members) => {
      const found = listOf(await this.#b.ask(key, ['SMISMEMBER', key, ...members]));
      const missing = members.find((_, i) => found[i] !== 1);
      return missing === undefined
        ? null
        : `the member ${quoted(missing)} is missing on ${this.#b.name}`;
    });
  }

  #hash(): Finding {
    const key = this.#key;
    return this.#scanned(['HLEN', 'HSCAN'], async (pairs) => {
      const fields = pairs.filter((_, i) => i % 2 === 0);
      const deadlines = async (side: Side): Promise<readonly Reply[]> => {
        const words = ['HPEXPIRETIME', key, 'FIELDS', `${fields.length}`, ...fields];
        return side.tellsFieldDeadlines ? listOf(await side.ask(key, words)) : fields.map(() => -1);
      };
      const [values, a, b] = await Promise.all([
        this.#b.ask(key, ['HMGET', key, ...fields]).then(listOf),
        deadlines(this.#a),
        deadlines(this.#b),
      ]);
      const changed = fields.find((_, i) => values[i] !== pairs[2 * i + 1]);
      if (changed !== undefined) return `the field ${quoted(changed)} differs`;
      const timed = fields.find((_, i) => a[i] !== b[i]);
      return timed === undefined ? null : `the field ${quoted(timed)} has another expiry time`;
    });
  }

  /** Hundreds of keys are compared at once. Large values that have no small pages take turns. */
  #unpaged(sizes: readonly Reply[], compare: () => Finding): Finding {
    return sizes.some((size) => Number(size) > STRING_PAGE) ? this.#a.inTurn(compare) : compare();
  }

  async #document(): Finding {
    return this.#unpaged(await this.#both('JSON.DEBUG MEMORY'), async () => {
      const [a, b] = await this.#both('JSON.GET');
      return a === b || isSameDocument(textOf(a), textOf(b)) ? null : 'the documents differ';
    });
  }

  /** Not by its header, which has a logarithm whose last bit depends on the server's C library. */
  async #filter(): Finding {
    const [infos, parts] = await Promise.all([this.#both('BF.INFO'), this.#both('BF.DEBUG')]);
    const field = (name: string): Reply[] => infos.map((info) => fieldsOf(info).get(name) ?? null);
    const [expansion, other] = field('Expansion rate');
    if (expansion !== other || !isEqual(...parts))
      return 'the filters have other settings or numbers of items';
    return this.#unpaged(field('Size'), async () => {
      for (let at = 1; at > 0; ) {
        const [a, b] = await this.#both('BF.SCANDUMP', `${at}`);
        if (!isEqual(a, b)) return 'the bits of the filters differ';
        at = Number(listOf(a)[0]);
      }
      return null;
    });
  }

  /** Not compared: counts and times of deliveries, which Redis's own replicas do not keep equal. */
  async #stream(): Finding {
    const entry = await this.#byId((from) => this.#both('XRANGE', from, '+', 'COUNT', `${PAGE}`));
    if (entry !== null) return `the entries differ from ${entry} on`;
    const [a, b] = (await this.#both('XINFO STREAM')).map((info) =>
      fieldsOf(info).get('last-generated-id'),
    );
    if (a !== b) return `last ids ${a} and ${b}`;
    const [groups = [], others] = (await this.#both('XINFO GROUPS')).map((reply) =>
      rowsOf(reply, ['name', 'last-delivered-id']),
    );
    if (!isEqual(groups, others)) return 'the consumer groups or their positions differ';
    for (const [group = ''] of groups) {
      const finding = await this.#group(group);
      if (finding !== null) return `group ${quoted(group)}: ${finding}`;
    }
    return null;
  }

  async #group(group: string): Finding {
    // In a replica or an export, the consumer "" holds the entries that XNACK has released.
    const [a, b] = (await this.#both('XINFO CONSUMERS', group)).map((reply) =>
      rowsOf(reply, ['name']).filter(([name]) => name !== ''),
    );
    if (!isEqual(a, b)) return 'the consumers differ';
    const pending = await this.#byId(async (from) => {
      const pages = await this.#both('XPENDING', group, from, '+', `${PAGE}`);
      return pages.map((page) => listOf(page).map((row) => listOf(row).slice(0, 2)));
    });
    return pending === null ? null : `the pending entries differ from ${pending} on`;
  }

  /** Goes through pages of rows that begin with an id. Returns the first id at which they differ. */
  async #byId(pages: (from: string) => Promise<readonly Reply[]>): Finding {
    // A page begins with the last row of the one before: Redis 5 has no exclusive ranges.
    for (let from = '-'; ; ) {
      const [a = [], b = []] = (await pages(from)).map(listOf);
      for (let i = 0; i < Math.max(a.length, b.length); i++) {
        if (!isEqual(a[i], b[i])) return textOf(listOf(a[i] ?? b[i])[0]);
      }
      if (a.length < PAGE) return null;
      from = textOf(listOf(a.at(-1))[0]);
    }
  }
}

function withArticle(type: string): string {
  return `${/^[aeiou]/.test(type) ? 'an' : 'a'} ${type}`;
}

/** These fields of each item. */
function rowsOf(reply: Reply, names: readonly string[]): string[][] {
  return listOf(reply).map((item) => names.map((name) => textOf(fieldsOf(item).get(name))));
}

function isEqual(a: unknown, b: unknown): boolean {
  if (!Array.isArray(a) || !Array.isArray(b)) return a === b;
  return a.length === b.length && a.every((item, i) => isEqual(item, b[i]));
}

/** Servers spell the same numbers and strings differently. */
function isSameDocument(a: string, b: string): boolean {
  const canonical = (text: string): string =>
    parseJson(text, HIGHEST_LIMITS.jsonMaxPathLimit, UNMETERED).text;
  try {
    return areEqual(canonical(a), canonical(b));
  } catch (error) {
    if (error instanceof JsonError) return false;
    throw error;
  }
}

/** Equal HyperLogLogs can differ in their cached count, and in being sparse or dense. */
function haveSameRegisters(...texts: readonly (string | undefined)[]): boolean {
  const [a, b] = texts.map((text = '') => {
    const value = RawString.ofText(text);
    if (text.length > MOST_SPARSE_BYTES || !looksLikeHyperloglog(value)) return undefined;
    const registers = Buffer.alloc(REGISTERS);
    return mergeRegisters(value.view(), registers) ? registers : undefined;
  });
  return a !== undefined && b !== undefined && a.equals(b);
}
