import { checkLeases, type LeaseAction } from '../checkers/leases.ts';
import { type Done, outcomeOf, type Task, type Workload } from '../workload.ts';
import { watched } from './watched.ts';

/** Milliseconds. Leases are short, so that many transactions are under way when one ends. */
const SHORTEST = 30;
const LONGEST = 200;
const MARKER_TTL = '600000';
const READ = `
local found = {}
for i, key in ipairs(KEYS) do found[i] = redis.call('PEXPIRETIME', key) end
return found
`;

/** Leases that expire while transactions use them. */
export class Leases implements Workload<LeaseAction> {
  readonly name = 'leases';
  readonly check = checkLeases;
  readonly #isSpread: boolean;
  #begun = 0;
  /** The latest lease whose grant is acknowledged; 0 once it has been reaped. */
  #current = 0;

  constructor(isSpread: boolean) {
    this.#isSpread = isSpread;
  }

  /** A slot move may shift deadlines by the difference of two clocks. A marker in each slot shows that. */
  #keysOf(lease: number) {
    const key = (name) => `{${lease}${this.#isSpread ? name : ''}}${name}`;
    const pair = [key('first'), key('second')];
    return {
      pair,
      markers: pair.map((one) => `${one}:marker`),
      list: key('list'),
      last: key('last'),
    };
  }

  operate(task: Task): Promise<Done<LeaseAction>> {
    const lease = this.#current;
    if (lease === 0) return this.#grant(task, ++this.#begun);
    const choice = task.random.below(4);
    if (choice === 0) return this.#use(task, lease);
    return choice === 1 ? this.#reap(task, lease) : this.#read(task, lease);
  }

  async #grant({ client, random }: Task, lease: number) {
    const { pair, markers } = this.#keysOf(lease);
    const ttl = `${SHORTEST + random.below(LONGEST - SHORTEST)}`;
    const answer = await client.transaction([
      ...pair.map((key) => ['SET', key, 'held', 'PX', ttl]),
      ...markers.map((key) => ['SET', key, '', 'PX', MARKER_TTL]),
      ...pair.map((key) => ['PEXPIRETIME', key]),
    ]);
    if (answer.kind === 'ok') this.#current = lease;
    const deadlines = answer.kind === 'ok' ? answer.reply.slice(-2) : null;
    return { ...outcomeOf(answer), action: { kind: 'grant', lease, deadlines } };
  }

  async #read({ client, random }: Task, lease: number) {
    const { pair, markers } = this.#keysOf(lease);
    const keys = [...pair, ...markers];
    const answer = await (random.below(4) === 0
      ? client.call('EVAL_RO', READ, '4', ...keys)
      : client.transaction(keys.map((key) => ['PEXPIRETIME', key])));
    const isComparable = answer.kind === 'ok' && answer.reply[2] === answer.reply[3];
    const deadlines = isComparable ? answer.reply.slice(0, 2) : null;
    return { ...outcomeOf(answer), action: { kind: 'read', lease, deadlines } };
  }

  async #use({ client }: Task, lease: number) {
    const { pair, list, last } = this.#keysOf(lease);
    const writes = [
      ['RPUSH', list, 'holder'],
      ['SET', last, 'holder'],
    ];
    const answer = await watched(client, [pair[0]], [['EXISTS', pair[0]]], ([isHeld]) =>
      isHeld ? writes : [],
    );
    const position = answer.reply?.[1] ?? null;
    return { ...outcomeOf(answer), action: { kind: 'use', lease, position } };
  }

  async #reap({ client }: Task, lease: number) {
    const { pair, list } = this.#keysOf(lease);
    const found = await client.call('EXISTS', pair[0]);
    if (found.reply !== 0)
      return { ...outcomeOf(found), action: { kind: 'read', lease, deadlines: null } };
    const answer = await client.call('RPUSH', list, 'reaper');
    if (this.#current === lease) this.#current = 0;
    return {
      ...outcomeOf(answer),
      action: { kind: 'reap', lease, position: answer.reply ?? null },
    };
  }

  writes({ kind }: LeaseAction): boolean {
    return kind !== 'read';
  }

  describe({ kind, lease, deadlines, position }): string {
    return `${kind} lease ${lease}: ${deadlines?.join(' ') ?? position ?? '?'}`;
  }
}
