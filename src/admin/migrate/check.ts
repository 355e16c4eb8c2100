import { addressText } from '../../base/address.ts';
import { INDEXES, type Skipped } from '../../commands/follow/skipped.ts';
import { missingTypeOf } from '../../commands/missing-types.ts';
import { Renames } from '../../commands/policy/renames.ts';
import { wholeTable } from '../../commands/whole-table.ts';
import { Import } from '../../redis-files/import.ts';
import { InputFile } from '../../redis-files/input.ts';
import { ONE_GROUP } from '../../redis-files/pieces.ts';
import { printable, quoted } from '../../redis-files/problem.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { randomDigits } from '../../world/random-digits.ts';
import type { Address } from '../../world/world.ts';
import { addressOption, Client, textOf } from '../connection.ts';
import { LOGIN_HELP, LOGIN_OPTIONS, type Login, loginOf } from '../login.ts';
import { noWords, readOptions } from '../options.ts';
import { countText } from '../sizes.ts';
import { type AdminCommand, type AdminTools, DONE, FAILED } from '../tools.ts';
import { downloadRdb } from './feed/download.ts';
import { readLayout } from './layout.ts';
import { Meter, percentText } from './meter.ts';

const HELP = `balsa-admin check --from HOST:PORT [options]

Says what a migration would leave behind: the keys and search indexes of a running Redis or Valkey that
balsa lacks, and the commands that its clients have used and balsa lacks. It needs no balsa cluster, and
changes nothing. It fetches an RDB file as a replica does, so the server forks once, and the working
directory needs room for that file until the check ends.

  --from HOST:PORT      the server, or any node of a Redis Cluster
${LOGIN_HELP}

Exit status: 0 all data can move; 1 some cannot, or not checked to the end.
`;

export const checkCommand: AdminCommand = {
  name: 'check',
  help: HELP,
  run: async (args, tools) => {
    const options = readOptions(args, { values: ['from', ...LOGIN_OPTIONS], flags: ['tls'] });
    noWords(options);
    const from = addressOption(options, 'from');
    const login = loginOf(tools, options);
    const check = new SourceCheck(tools, login);
    for (const address of await mastersOf(login, from)) await check.server(address);
    return check.finish();
  },
};

async function info(login: Login, address: Address, section: string): Promise<Reply> {
  const client = await Client.open(login, address);
  return client.call(['INFO', section]).finally(() => client.close());
}

/** Only a cluster is asked for its slots, so a replica's user is enough for any other server. */
async function mastersOf(login: Login, from: Address): Promise<readonly Address[]> {
  if (/^cluster_enabled:0/m.test(textOf(await info(login, from, 'cluster')))) return [from];
  const { groups } = await readLayout(login, from, false);
  return groups.length > 1 ? groups.flatMap(([first]) => first?.address ?? []) : [from];
}

class SourceCheck {
  readonly #tools: AdminTools;
  readonly #login: Login;
  readonly #meter: Meter;
  readonly #missingCommands: Set<string> = new Set();
  /** Every master of a cluster has every index. */
  readonly #indexes: Set<string> = new Set();
  #keys = 0;
  #skippedKeys = 0;

  constructor(tools: AdminTools, login: Login) {
    this.#tools = tools;
    this.#login = login;
    this.#meter = new Meter(tools);
  }

  async server(address: Address): Promise<void> {
    const { files, random } = this.#tools.world;
    await this.#readCommands(address);
    const path = `balsa-check-${randomDigits(random, 1)}.rdb`;
    let file: InputFile;
    try {
      this.#meter.show(() => `${addressText(address)}: fetching its data`);
      await downloadRdb(this.#login, address, path);
      file = new InputFile(files, path);
    } finally {
      // An open file stays readable.
      if (files.exists(path)) files.remove(path);
    }
    try {
      this.#readFile(file, addressText(address));
    } finally {
      file.close();
    }
  }

  finish(): number {
    const commands = [...this.#missingCommands].sort();
    const ofTypes = commands.filter((name) => missingTypeOf(name) !== null);
    const others = commands.filter((name) => missingTypeOf(name) === null);
    if (ofTypes.length > 0)
      this.#meter.warn(`clients have used commands of missing types: ${ofTypes.join(', ')}`);
    if (others.length > 0)
      this.#meter.warn(
        `clients have used commands that balsa lacks: ${others.join(', ')}. Following halts at one that the server replicates`,
      );
    const indexes = countText(this.#indexes.size, 'search index', 'search indexes');
    const isWhole = this.#skippedKeys + this.#indexes.size === 0;
    const rest = isWhole ? 'nothing' : `${countText(this.#skippedKeys, 'key')} and ${indexes}`;
    this.#meter.finish(
      `${countText(this.#keys, 'key')} can move, ${rest} would be left behind, ${this.#meter.elapsed}`,
    );
    return isWhole ? DONE : FAILED;
  }

  async #readCommands(address: Address): Promise<void> {
    const reply = await info(this.#login, address, 'commandstats');
    if (isError(reply))
      this.#meter.warn(`the commands in use are not checked: ${printable(reply.text)}`);
    const table = wholeTable();
    for (const [, name = ''] of textOf(reply)
      .toLowerCase()
      .matchAll(/^cmdstat_([!-~]+):calls=[1-9]/gm))
      if (table.get(name) === undefined) this.#missingCommands.add(name);
  }

  #readFile(file: InputFile, name: string): void {
    const steps = new Import([file], {
      routing: ONE_GROUP,
      databases: Number.POSITIVE_INFINITY,
      now: -1,
      scripts: this.#tools.world.scripts,
      skipsUnsupported: true,
      onSkip: (skipped, what) => this.#report(skipped, what),
      dropsTornTail: false,
      renames: new Renames(),
      warn: (text) => this.#meter.warn(text),
    }).check();
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      const part = step.value;
      this.#meter.show(() => `${name}: checking ${percentText(part)}`);
    }
    this.#keys += step.value.keys;
  }

  #report({ db, name }: Skipped, what: string): void {
    if (db === INDEXES && this.#indexes.has(name)) return;
    if (db === INDEXES) this.#indexes.add(name);
    else this.#skippedKeys++;
    this.#tools.progress('');
    this.#tools.out(db === INDEXES ? what : `db ${db}, key ${quoted(name)}: ${what}`);
  }
}
