import { type BankAction, checkBank } from '../checkers/banks.ts';
import type { Answer, Client } from '../client.ts';
import type { Checker } from '../history.ts';
import { type Done, outcomeOf, read, type Task, type Workload } from '../workload.ts';
import { watched } from './watched.ts';

const ACCOUNTS = 8;
const START = 100;

/** `audit` is a hash of all that the scripts saw, so the nodes' digests differ if any of it did. */
const TRANSFER = `
local from = tonumber(redis.call('GET', KEYS[1]))
local amount = tonumber(ARGV[1])
if from < amount then return 0 end
for key, change in pairs({ [KEYS[1]] = -amount, [KEYS[2]] = amount }) do
  redis.call('INCRBY', key, change)
end
local seen = cmsgpack.pack(redis.call('GET', '{bank}audit'), redis.call('TIME'), math.random(),
  redis.call('SCAN', 0, 'COUNT', 3), redis.call('PUBLISH', 'transfers', amount))
redis.call('SET', '{bank}audit', redis.sha1hex(seen))
return 1
`;

/** Without the audit, whose one key would put all transfers in a row. */
const SPREAD_TRANSFER = `
local from, to = unpack(redis.call('MGET', KEYS[1], KEYS[2]))
if from - ARGV[1] < 0 then return 0 end
redis.call('MSET', KEYS[1], from - ARGV[1], KEYS[2], to + ARGV[1])
return 1
`;

function watchedTransfer(client: Client, keys: readonly string[], amount: number): Promise<Answer> {
  return watched(client, keys, [['MGET', ...keys]], ([balances]) => {
    const [from, to] = (balances as unknown[]).map(Number);
    if (from < amount) return [];
    return [['MSET', keys[0], String(from - amount), keys[1], String(to + amount)]];
  });
}

/** Some clients move money between accounts, and others look at all accounts at once. */
export class Banks implements Workload<BankAction> {
  readonly name = 'banks';
  readonly check: Checker<BankAction> = checkBank(ACCOUNTS * START);
  readonly #isSpread: boolean;
  readonly #keys: readonly string[];

  /** `isSpread`: each account has its own slot, and half of the transfers use WATCH instead of a script. */
  constructor(isSpread: boolean) {
    this.#isSpread = isSpread;
    this.#keys = Array.from(
      { length: ACCOUNTS },
      (_, i) => `${isSpread ? '' : '{bank}'}account:${i}`,
    );
  }

  prepare(client: Client): Promise<Answer> {
    return client.call('MSET', ...this.#keys.flatMap((key) => [key, String(START)]));
  }

  async operate({ client, random }: Task): Promise<Done<BankAction>> {
    if (random.below(3) === 0) return seen(await client.call('MGET', ...this.#keys));
    const from = random.below(ACCOUNTS);
    const to = (from + 1 + random.below(ACCOUNTS - 1)) % ACCOUNTS;
    const amount = 1 + random.below(30);
    const keys = [this.#keys[from], this.#keys[to]];
    const script = this.#isSpread ? SPREAD_TRANSFER : TRANSFER;
    const answer =
      this.#isSpread && random.below(2) === 0
        ? await watchedTransfer(client, keys, amount)
        : await client.call('EVAL', script, '2', ...keys, String(amount));
    return { ...outcomeOf(answer), action: { kind: 'transfer', from, to, amount } };
  }

  async finish({ client }: Task): Promise<readonly Done<BankAction>[]> {
    return [seen(await read(client, 'MGET', ...this.#keys))];
  }

  writes({ kind }: BankAction): boolean {
    return kind === 'transfer';
  }

  describe(action: BankAction): string {
    if (action.kind === 'read') return `read ${action.balances?.join(' ') ?? '?'}`;
    return `move ${action.amount} from ${action.from} to ${action.to}`;
  }
}

function seen(answer: Answer): Done<BankAction> {
  const isKnown = answer.kind === 'ok' && Array.isArray(answer.reply);
  const balances = isKnown ? (answer.reply as unknown[]).map(Number) : null;
  return { ...outcomeOf(answer), action: { kind: 'read', balances } };
}
