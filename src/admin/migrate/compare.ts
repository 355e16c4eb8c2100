import { parseAddress } from '../../base/address.ts';
import { messageOf } from '../../base/message-of.ts';
import { quoted } from '../../redis-files/problem.ts';
import type { Address } from '../../world/world.ts';
import { sleep } from '../connection.ts';
import { LOGIN_OPTIONS, loginOf, PASSWORD_VARIABLE, SOURCE_PASSWORD_VARIABLE } from '../login.ts';
import { readOptions } from '../options.ts';
import { countText } from '../sizes.ts';
import { type AdminCommand, type AdminTools, DONE, FAILED, UsageError } from '../tools.ts';
import { indexDifferences } from './index-comparison.ts';
import { isLeftBehind, KeyComparison } from './key-comparison.ts';
import { Meter } from './meter.ts';
import { Side } from './side.ts';

const HELP = `balsa-admin compare [options] SOURCE TARGET

Compares the keys, values, expiry times, functions, search indexes and aliases of two running servers
or clusters, each given as HOST:PORT of any node. Either may be balsa, Redis or Valkey. Nothing is
written. What differs is looked at again a few times, in case it was just being changed.

  --user NAME              ACL user of TARGET; default: default
  --password WORD          its password; prefer the environment variable ${PASSWORD_VARIABLE}
  --tls                    connect to TARGET with TLS
  --source-user NAME       the same for SOURCE
  --source-password WORD   prefer ${SOURCE_PASSWORD_VARIABLE}
  --source-tls
  --cacert FILE            CA certificates to verify both with
  --cert FILE              client certificate
  --key FILE               private key of the client certificate

Exit status: 0 equal; 1 different, or not compared to the end.
`;

const MAX_LISTED = 100;
/** Keys that are looked at again together, and the pauses before that. */
const MAX_SUSPECTS = 10_000;
const RECHECK_MS: readonly number[] = [50, 250, 1000];
const BATCH_KEYS = 500;

export const compareCommand: AdminCommand = {
  name: 'compare',
  help: HELP,
  run: async (args, tools) => {
    const options = readOptions(args, {
      values: ['source-user', 'source-password', ...LOGIN_OPTIONS],
      flags: ['tls', 'source-tls'],
    });
    const [from, to, other] = options.words.map(addressOf);
    if (from === undefined || to === undefined || other !== undefined) {
      throw new UsageError('it takes two addresses');
    }
    const source = await Side.open(loginOf(tools, options, 'source-'), from);
    try {
      const target = await Side.open(loginOf(tools, options), to);
      return await new Comparison(tools, source, target).run().finally(() => target.close());
    } finally {
      source.close();
    }
  },
};

function addressOf(text: string): Address {
  const address = parseAddress(text);
  if (address === null) throw new UsageError(`'${text}' is not HOST:PORT`);
  return address;
}

class Comparison {
  readonly #tools: AdminTools;
  readonly #source: Side;
  readonly #target: Side;
  readonly #meter: Meter;
  /** Keys of the selected database that differed when they were last looked at, and how. */
  readonly #suspects: Map<string, string> = new Map();
  #keys = 0;
  #differences = 0;
  /** Keys of types that balsa lacks. All are listed, and they take no other difference's place. */
  #leftBehind = 0;

  constructor(tools: AdminTools, source: Side, target: Side) {
    this.#tools = tools;
    this.#source = source;
    this.#target = target;
    this.#meter = new Meter(tools);
  }

  async run(): Promise<number> {
    const sides = [this.#source, this.#target];
    const databases = (await Promise.all(sides.map((side) => side.databases()))).flat();
    for (const db of [...new Set([0, ...databases])].sort((a, b) => a - b)) {
      await Promise.all(sides.map((side) => side.select(db)));
      await this.#database(db);
    }
    await Promise.all(sides.map((side) => side.select(0)));
    await this.#definitions();
    const count = this.#differences;
    const [left, other] =
      this.#leftBehind === 0
        ? ['', 'difference']
        : [`${this.#leftBehind} missing because balsa lacks their type, `, 'other difference'];
    const found = count === 0 ? `no ${other}` : countText(count, other);
    const listed = count > MAX_LISTED ? ` (the first ${MAX_LISTED} are listed)` : '';
    this.#meter.finish(
      `${countText(this.#keys, 'key')} compared, ${left}${found}${listed}, ${this.#meter.elapsed}`,
    );
    return count + this.#leftBehind === 0 ? DONE : FAILED;
  }

  async #database(db: number): Promise<void> {
    for await (const keys of this.#source.keys()) await this.#count(db, keys);
    for await (const keys of this.#target.keys()) {
      const types = await Promise.all(keys.map((key) => this.#source.typeOf(key)));
      await this.#count(
        db,
        keys.filter((_, i) => types[i] === 'none'),
      );
    }
    await this.#recheck(db);
  }

  async #count(db: number, keys: readonly string[]): Promise<void> {
    await this.#compare(keys);
    this.#keys += keys.length;
    this.#meter.show(() => `database ${db}: ${countText(this.#keys, 'key')} compared`);
    if (this.#suspects.size >= MAX_SUSPECTS) await this.#recheck(db);
  }

  async #compare(keys: readonly string[]): Promise<void> {
    const findings = await Promise.all(
      keys.map((key) => new KeyComparison(this.#source, this.#target, key).run()),
    );
    keys.forEach((key, i) => {
      const finding = findings[i] ?? null;
      if (finding === null) this.#suspects.delete(key);
      else this.#suspects.set(key, finding);
    });
  }

  async #recheck(db: number): Promise<void> {
    for (const pause of RECHECK_MS) {
      const keys = [...this.#suspects.keys()];
      if (keys.length > 0) await sleep(this.#tools.world, pause);
      for (let i = 0; i < keys.length; i += BATCH_KEYS)
        await this.#compare(keys.slice(i, i + BATCH_KEYS));
    }
    for (const [key, finding] of this.#suspects)
      this.#report(`db ${db}, key ${quoted(key)}: ${finding}`, isLeftBehind(finding));
    this.#suspects.clear();
  }

  async #definitions(): Promise<void> {
    const doubts = new Set<string>();
    const look = async (): Promise<string[]> => [
      ...(await this.#libraries()),
      ...(await this.#indexes(doubts)),
    ];
    let lines = await look();
    for (const pause of RECHECK_MS) {
      if (lines.length === 0) break;
      await sleep(this.#tools.world, pause);
      lines = await look();
    }
    for (const line of lines) this.#report(line);
    for (const doubt of doubts) this.#meter.warn(doubt);
  }

  /** Adds to `doubts` what cannot be compared. */
  async #indexes(doubts: Set<string>): Promise<string[]> {
    try {
      const sides = await Promise.all([this.#source.indexes(), this.#target.indexes()]);
      for (const { name, listsAliases } of sides)
        if (!listsAliases)
          doubts.add(`${name} lacks FT.ALIASLIST, so an alias that only it has is not noticed`);
      return await indexDifferences(...sides);
    } catch (error) {
      if (!/NOPERM/.test(messageOf(error))) throw error;
      doubts.add(
        `search indexes are not compared without +ft._list +ft.info +ft.aliaslist: ${messageOf(error)}`,
      );
      return [];
    }
  }

  async #libraries(): Promise<string[]> {
    const lines: string[] = [];
    const [a, b] = await Promise.all([this.#source.libraries(), this.#target.libraries()]);
    for (const name of new Set([...a.keys(), ...b.keys()])) {
      if (a.get(name) === b.get(name)) continue;
      const lacking = a.has(name) ? this.#target : this.#source;
      const what = a.has(name) && b.has(name) ? 'the code differs' : `missing on ${lacking.name}`;
      lines.push(`function library ${quoted(name)}: ${what}`);
    }
    return lines;
  }

  #report(text: string, isOfMissingType = false): void {
    if (isOfMissingType) this.#leftBehind++;
    else if (++this.#differences > MAX_LISTED) return;
    this.#tools.progress('');
    this.#tools.out(text);
  }
}
