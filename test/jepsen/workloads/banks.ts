import { type BankAction, checkBank } from '../checkers/banks.ts';
import type { Answer, Client } from '../client.ts';
import type { Checker } from '../history.ts';
import { type Done, outcomeOf, type Task, type Workload } from '../workload.ts';

const ACCOUNTS = 8;
const START = 100;
const KEYS = Array.from({ length: ACCOUNTS }, (_, i) => `{bank}account:${i}`);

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

/** Scripts move money between accounts, and others look at all accounts at once. */
export class Banks implements Workload<BankAction> {
  readonly name = 'banks';
  readonly check: Checker<BankAction> = checkBank(ACCOUNTS * START);

  prepare(client: Client): Promise<Answer> {
    return client.call('MSET', ...KEYS.flatMap((key) => [key, String(START)]));
  }

  async operate({ client, random }: Task): Promise<Done<BankAction>> {
    if (random.below(3) === 0) {
      const answer = await client.call('MGET', ...KEYS);
      const isKnown = answer.kind === 'ok' && Array.isArray(answer.reply);
      const balances = isKnown ? (answer.reply as unknown[]).map(Number) : null;
      return { ...outcomeOf(answer), action: { kind: 'read', balances } };
    }
    const from = random.below(ACCOUNTS);
    const to = (from + 1 + random.below(ACCOUNTS - 1)) % ACCOUNTS;
    const amount = 1 + random.below(30);
    const answer = await client.call(
      ...['EVAL', TRANSFER, '2', KEYS[from] ?? '', KEYS[to] ?? '', String(amount)],
    );
    return { ...outcomeOf(answer), action: { kind: 'transfer', from, to, amount } };
  }

  writes({ kind }: BankAction): boolean {
    return kind === 'transfer';
  }

  describe(action: BankAction): string {
    if (action.kind === 'read') return `read ${action.balances?.join(' ') ?? '?'}`;
    return `move ${action.amount} from ${action.from} to ${action.to}`;
  }
}
