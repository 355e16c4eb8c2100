import { appendFileSync, openSync, readSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

/**
 * Loaded into a server with `--import`. Appends to the file PAUSES the CPU time in ms that the server's
 * thread has spent between two timer ticks, if that was long. Other users of the machine do not count.
 */
const NOTED_MS = 5;
const TICK_MS = 2;
const file = process.env['PAUSES'];

if (!isMainThread && file !== undefined) {
  const statistics = openSync('/proc/thread-self/schedstat', 'r');
  const text = Buffer.alloc(64);
  const used = (): number =>
    Number.parseInt(text.toString('latin1', 0, readSync(statistics, text, 0, 64, 0)), 10) / 1e6;
  let before = used();
  setInterval(() => {
    const now = used();
    if (now - before > NOTED_MS) appendFileSync(file, `${(now - before).toFixed(1)}\n`);
    before = now;
  }, TICK_MS).unref();
}
