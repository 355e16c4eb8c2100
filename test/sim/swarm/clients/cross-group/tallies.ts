import type { Prng } from '../../../../../src/base/prng.ts';
import { NO_SLOT, slotOfKey } from '../../../../../src/slots/key-slot.ts';
import { automaticRules } from '../../../../../src/slots/placement.ts';
import type { SlotView } from '../../../../../src/slots/slot-view.ts';
import { Connection, type Words } from '../../connection.ts';
import { inTime } from '../standalone.ts';
import { hasSucceeded, optionsFor, Spread, spreadFeature } from './spread.ts';

const PARTS = 24;
/** Adds one to a part, then to the total. Below level 3, a part in another group ends it before any write. */
const ADD = `
  local total = redis.call('GET', KEYS[1]) or 0
  redis.call('INCR', ARGV[1] .. total % ${PARTS})
  return redis.call('INCR', KEYS[1])`;
const READ = `
  local values = {redis.call('GET', KEYS[1])}
  for i = 0, ${PARTS - 1} do values[i + 2] = redis.call('GET', ARGV[1] .. i) end
  return values`;

/** Scripts on undeclared keys without hash tags, which automatic placement moves while they are in use. */
class Tallies extends Spread {
  readonly #prefix = `tally:${this.keys[0].split(':')[1]}:`;
  #acknowledged = 0;
  /** As a key, it has the same hash as the cached one, and no rule. */
  #twin = 0;

  override get reads(): Words[] {
    const names = ['total', ...Array.from({ length: PARTS }, (_, i) => i)];
    return names.map((name) => ['GET', this.#prefix + name]);
  }

  holds([total, ...parts]: readonly unknown[]): boolean {
    return Number(total) === parts.reduce((sum: number, part) => sum + Number(part), 0);
  }

  async round(connection: Connection, random: Prng): Promise<void> {
    const total = `${this.#prefix}total`;
    if (random.chance(0.05)) return this.audit(connection);
    if (random.chance(0.1))
      return this.audit(connection, [['EVAL_RO', READ, '1', total, this.#prefix]]);
    const before = this.#acknowledged;
    const words = random.chance(0.2) ? ['GET', total] : ['EVAL', ADD, '1', total, this.#prefix];
    const result = await connection.call(...words);
    if (!hasSucceeded(result)) return;
    if (Number(result.value) < before)
      this.fail(`${total} has fallen from ${before} to ${result.value}`);
    this.#acknowledged = Math.max(this.#acknowledged, Number(result.value));
    if (!this.#hasRule(result.node.group?.slots)) return;
    this.run.count('commands under automatic rules');
    if (random.chance(0.1)) await this.#checkCache(connection, random);
  }

  #hasRule(slots: SlotView | null | undefined): boolean {
    const rules = automaticRules(slots?.state.placement);
    return rules.some(({ prefix }) => this.#prefix.startsWith(prefix));
  }

  /** A client of any group's main port hears that a key has changed, unless its connection ends. */
  async #checkCache(writer: Connection, random: Prng): Promise<void> {
    const key = `${this.#prefix}cached`;
    let isCached = true;
    const push = ({ items: [, keys] }) => {
      isCached &&= Array.isArray(keys) && !keys.includes(key);
    };
    const reader = new Connection(this.run, random, {
      ...optionsFor(this),
      isStandalone: false,
      push,
    });
    const tracking = ['CLIENT', 'TRACKING', 'ON', ...(random.chance(0.5) ? ['BCAST'] : [])];
    while (slotOfKey(`${this.#twin}`) !== slotOfKey(key)) this.#twin++;
    const read = random.chance(0.5) ? ['GET', key] : ['MGET', key, `${this.#twin}`];
    const setup = await reader.send([['HELLO', '3'], tracking]);
    const [{ node }] = setup;
    // The main port rightly redirects if its node has not heard of the rule, or if the operator's rule for
    // the whole database takes precedence.
    const slots = node.replica?.keyspace.slots;
    const applies = this.#hasRule(slots) && slots.rules.slotOfDatabase(this.db) === NO_SLOT;
    const isReady = setup.every(hasSucceeded) && applies;
    const hasRead = isReady && reader.isOpen && hasSucceeded(await reader.call(...read));
    if (hasRead && hasSucceeded(await writer.call('SET', key, '1'))) {
      const isSettled = () => !isCached || !reader.isOpen || !node.isVoter;
      if (!(await inTime(this.run, isSettled))) await reader.call('PING');
      if (!isSettled()) this.fail(`${key} stays in a cache at ${node.name} (${tracking})`);
    }
    reader.close();
  }
}

export const autoPlacement = spreadFeature('auto-placement', Tallies, { clients: 2, pause: 60 });
