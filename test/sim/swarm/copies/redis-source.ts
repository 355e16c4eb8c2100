import type { Prng } from '../../../../src/base/prng.ts';
import { sha1 } from '../../../../src/base/sha1.ts';
import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import type { Address } from '../../../../src/world/world.ts';
import { Dataset } from '../../../redis-files/fixture.ts';
import { FakeSource } from '../../follow/fake-source.ts';
import { inTransaction } from '../clients/commands.ts';
import { repeat } from '../clients/pace.ts';
import type { Words } from '../connection.ts';
import { TAGS } from '../keys.ts';
import type { Run } from '../run.ts';
import { DATABASE, idsIn, readContents } from './contents.ts';
import type { MissingKeys } from './missing-keys.ts';
import { judgeCount } from './oracle.ts';
import { Source, type Write } from './source.ts';
import { expiringFields, Workload } from './workload.ts';

/** Milliseconds between two writes, two rounds of expiry, and two PINGs. */
const PAUSE = 30;
const EXPIRY = 100;
const PING = 10_000;

/**
 * A master that replicates as Redis does, where that differs from balsa's own feed: it repeats the commands
 * that have changed something, also SORT, and it expires late, and with HDEL also the last field of a hash.
 */
export class RedisSource extends Source {
  readonly isRedis = true;
  readonly password = undefined;
  readonly tellsTime = false;
  readonly machines: readonly string[];
  readonly #server: FakeSource;
  readonly #workload: Workload;
  readonly #db: number;
  readonly #missing: MissingKeys | null;
  readonly #select: Words;
  #data: Dataset;
  /** The writes of its present history that no replica has acknowledged, with the offsets behind them. */
  #unconfirmed: { write: Write; offset: number }[] = [];
  #restarts = 0;
  #writesFrom = 0;

  constructor(run: Run, random: Prng, { db = DATABASE, tags = TAGS, missing = null } = {}) {
    super(run);
    this.#missing = missing;
    this.#db = db;
    this.#select = ['SELECT', `${db}`];
    this.#data = new Dataset([this.#select]);
    const { name } = run.newMachine('redis');
    this.machines = [name];
    this.#server = new FakeSource(run.simulation, name);
    this.#server.id = sha1(name);
    this.#server.isDiskless = random.chance(0.7);
    this.#server.forks = () => {
      const file = missing?.addTo(this.#data.rdb(), db) ?? this.#data.rdb();
      Object.assign(this.#server, { file, fileOffset: this.#server.offset });
    };
    this.#workload = new Workload(random, tags);
    this.#workload.clock = () => this.#wall;
    this.#record();
  }

  address(): Address {
    return { host: this.#server.host, port: 6379 };
  }

  update(): void {}

  present(): Set<string> {
    const contents = [...readContents(this.#keyspace, this.#db)];
    return new Set(contents.flatMap(([tag, content]) => idsIn(content).map((id) => tag + id)));
  }

  keyspaces(): Keyspace[] {
    return [this.#keyspace];
  }

  work(random: Prng): Promise<unknown> {
    this.run.tasks.spawn(() => this.#serve());
    return repeat(this.run, random, PAUSE, async () => this.#write());
  }

  /** Its clients leave. */
  rest(): void {
    this.#writesFrom = Number.POSITIVE_INFINITY;
  }

  /** A replica with all its writes takes its place, so that its own replicas can continue. */
  failOver(): void {
    this.#rename(this.#server.id);
  }

  /** Its clients are back after `pause` ms. Without its file it gets other keys, as sessions or jobs are. */
  restart(hasFile: boolean, pause: number): void {
    this.#rename('');
    this.#writesFrom = this.run.now + pause;
    if (hasFile) return;
    this.#data = new Dataset([this.#select]);
    this.#workload.era = `${this.#restarts}:`;
    this.#unconfirmed = [];
    this.noteLoss();
    this.#record();
  }

  get #keyspace(): Keyspace {
    return this.#data.scratch.keyspace;
  }

  get #wall(): number {
    return this.run.clientMachine.world.clock.wall();
  }

  #rename(formerId: string): void {
    this.#server.disconnect();
    Object.assign(this.#server, { formerId, id: sha1(`${this.machines} ${++this.#restarts}`) });
  }

  async #serve(): Promise<void> {
    for (let pingedAt = 0; ; await this.run.sleep(EXPIRY)) {
      this.#expire();
      const confirmed = this.#unconfirmed.filter(
        ({ offset }) => offset <= this.#server.acknowledged,
      );
      this.#unconfirmed.splice(0, confirmed.length);
      if (confirmed.length > 0) judgeCount(this, confirmed.at(-1).write, 1);
      if (this.run.now < pingedAt + PING) continue;
      pingedAt = this.run.now;
      this.#server.write(['PING']);
    }
  }

  #write(): void {
    if (this.run.now < this.#writesFrom) return;
    this.#expire();
    const write = this.begin(this.#workload);
    this.#run(write.commands);
    write.acknowledgedAt = this.run.now;
    this.#unconfirmed.push({ write, offset: this.#server.offset });
    this.run.count('writes for copies');
    if (this.#missing === null) return;
    this.#server.write(...this.#missing.write());
    this.#missing.record(this.#server.offset);
  }

  #expire(): void {
    const now = this.#wall;
    if ((this.#keyspace.nextDeadline() ?? now) >= now) return;
    const isDue = (deadline: unknown): boolean => Number(deadline) > 0 && Number(deadline) < now;
    for (const key of this.#data.call('KEYS', '*') as string[]) {
      if (isDue(this.#data.call('PEXPIRETIME', key))) this.#run([['DEL', key]]);
      for (const field of expiringFields(key)) {
        const [deadline] = this.#data.call('HPEXPIRETIME', key, 'FIELDS', '1', field) as number[];
        if (isDue(deadline)) this.#run([['HDEL', key, field]]);
      }
    }
  }

  #run(commands: readonly Words[]): void {
    const effects = commands.filter((words) => {
      const { dirty } = this.#keyspace;
      this.#data.call(...words);
      return this.#keyspace.dirty !== dirty;
    });
    this.#record();
    this.#server.write(this.#select, ...(effects.length > 1 ? inTransaction(effects) : effects));
  }

  #record(): void {
    this.history.add('redis', readContents(this.#keyspace, this.#db));
  }
}
