import type { Prng } from '../../../../../src/base/prng.ts';
import { Connection } from '../../connection.ts';
import { anyScale, pick, shuffled } from '../../random.ts';
import { keepsAllKeys, levelOf } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { described, hasSucceeded, lastOf, optionsFor, Spread, spreadFeature } from './spread.ts';

/** Milliseconds that a transaction takes without faults. */
const COMMIT_TIME = 6;
const IF_HELD = `
  if redis.call('EXISTS', KEYS[1]) == 0 then return false end
  return redis.call('MSET', KEYS[2], 1, KEYS[3], 1)`;

/**
 * A client writes only while it holds a lease, and does so at the last moment. If that succeeds, it comes
 * before the expiry in the serial order. So whoever has found the lease gone must also find the write.
 */
class Leases extends Spread {
  readonly #rivals: Connection[] = [];
  #rounds = 0;

  async round(connection: Connection, random: Prng, client: number): Promise<void> {
    const { run } = this;
    const round = ++this.#rounds;
    const [lease, x, y] = shuffled(random, this.keys).map((key) => `${key}:${round}`);
    const ttl = anyScale(random, 15, 100);
    const watches = random.chance(0.7);
    const taken = await connection.send([
      ['SET', lease, '1', 'PX', `${ttl}`],
      ...(watches
        ? [
            ['WATCH', lease],
            ['GET', lease],
          ]
        : []),
    ]);
    if (!taken.every((result) => hasSucceeded(result) && result.value !== null))
      return connection.close();
    const deadline = taken[0].start + ttl;
    await run.sleep(
      Math.max(
        0,
        deadline - run.now - random.float() * pick(random, [COMMIT_TIME, COMMIT_TIME, ttl]),
      ),
    );
    if (!connection.isOpen) return;
    const writes = inTransaction([x, y].map((key) => ['SET', key, '1']));
    let isOver = false;
    const writing = lastOf(
      connection,
      watches ? writes : [['EVAL', IF_HELD, '3', lease, x, y]],
    ).finally(() => {
      isOver = true;
    });
    this.#rivals[client] ??= new Connection(run, random, optionsFor(this));
    const rival = this.#rivals[client];
    await run.sleep(Math.max(0, deadline - run.now));
    for (let pause = 0.5; !isOver; pause *= 2) {
      const keys = [lease, pick(random, [x, y])];
      const reads = await rival.send(
        random.chance(0.5) ? [['MGET', ...keys]] : keys.map((key) => ['GET', key]),
      );
      if (
        reads.every(hasSucceeded) &&
        reads.flatMap(({ value }) => value).every((value) => value === null)
      ) {
        const written = await writing;
        run.count('leases expired during a write');
        if (hasSucceeded(written) && written.value !== null)
          this.fail(
            `a write succeeds after its lease, for ${described(written)} although ${described(reads[0])} finds neither of ${keys}`,
          );
      }
      await run.sleep(Math.min(pause, 200));
    }
    // A refused EXEC may leave the key watched.
    if (!hasSucceeded(await writing)) connection.close();
  }
}

export const crossLeases = spreadFeature('cross-leases', Leases, {
  clients: 2,
  pause: 60,
  fits: (draft) => keepsAllKeys(draft) && levelOf(draft) > 3,
});
