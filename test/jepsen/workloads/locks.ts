import { checkRegisters, type RegisterAction } from '../checkers/registers.ts';
import type { Answer } from '../client.ts';
import type { Checker } from '../history.ts';
import { type Done, outcomeOf, read, type Task, type Workload } from '../workload.ts';

const KEYS = 3;
const OPERATIONS_PER_KEY = 250;
/** The share of releases that name the holder, as if it had finished. The others find nothing to do. */
const RELEASES = 0.3;

// Each script returns the holder that it has found.
const TAKE = `local holder = redis.call('GET', KEYS[1])
  redis.call('SETNX', KEYS[1], ARGV[1]) return holder`;
const RELEASE = `local holder = redis.call('GET', KEYS[1])
  if holder == ARGV[1] then redis.call('DEL', KEYS[1]) end return holder`;
const LOOK = "return redis.call('GET', KEYS[1])";

/** Contested locks. Most attempts to take or release one change nothing, and so have no log entry. */
export class Locks implements Workload<RegisterAction> {
  readonly name = 'locks';
  readonly check: Checker<RegisterAction> = checkRegisters;
  /** The last holder that any worker has heard of, by key. */
  readonly #holders: Map<string, string> = new Map();
  #count = 0;

  get #age(): number {
    return Math.floor(this.#count / (OPERATIONS_PER_KEY * KEYS));
  }

  async operate({ client, random }: Task): Promise<Done<RegisterAction>> {
    const token = String(++this.#count);
    const key = keyOf(this.#age, random.below(KEYS));
    switch (random.below(4)) {
      case 0:
        return this.#done(key, null, token, await client.call('SET', key, token, 'NX', 'GET'));
      case 1:
        return this.#done(key, null, token, await client.call('EVAL', TAKE, '1', key, token));
      case 2: {
        const holder = (random.chance(RELEASES) && this.#holders.get(key)) || token;
        return this.#done(key, holder, null, await client.call('EVAL', RELEASE, '1', key, holder));
      }
      default:
        return found(key, await client.call('EVAL', LOOK, '1', key));
    }
  }

  /** An attempt that has found another holder than `from` is a read of that one. */
  #done(key: string, from: string | null, to: string | null, answer: Answer): Done<RegisterAction> {
    if (answer.kind === 'ok' && holderIn(answer) !== from) {
      this.#holders.set(key, holderIn(answer));
      return found(key, answer);
    }
    const swapped = answer.kind === 'ok' ? true : null;
    return { ...outcomeOf(answer), action: { kind: 'swap', key, from, to, swapped } };
  }

  async finish({ client }: Task): Promise<readonly Done<RegisterAction>[]> {
    const done: Done<RegisterAction>[] = [];
    for (let count = 0; count < (this.#age + 1) * KEYS; count++) {
      const key = keyOf(Math.floor(count / KEYS), count % KEYS);
      done.push(found(key, await read(client, 'GET', key)));
      if (done.at(-1).outcome !== 'ok') break;
    }
    return done;
  }

  writes({ kind }: RegisterAction): boolean {
    return kind !== 'read';
  }

  describe(action: RegisterAction): string {
    if (action.kind !== 'swap') return `find ${action.key} held by ${action.value ?? 'nobody'}`;
    return action.to === null
      ? `release ${action.key} for ${action.from}`
      : `take ${action.key} for ${action.to}`;
  }
}

function keyOf(age: number, number: number): string {
  return `lock:${age}:${number}`;
}

function holderIn(answer: Answer): string | null {
  return answer.kind === 'ok' && answer.reply !== null ? String(answer.reply) : null;
}

function found(key: string, answer: Answer): Done<RegisterAction> {
  return { ...outcomeOf(answer), action: { kind: 'read', key, value: holderIn(answer) } };
}
