import { setTimeout as sleep } from 'node:timers/promises';

/** The pause between probes grows, so that a short wait ends soon and a long one costs little. */
const PAUSE_MS = { first: 10, step: 10, longest: 100 } as const;

/** Calls `probe` until it returns something other than undefined; rejects after `timeoutMs`. */
export async function eventually<T>(
  what: string,
  probe: () => Promise<T | undefined> | T | undefined,
  timeoutMs = 60_000,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  let last: unknown = 'it never became true';
  for (let pause = PAUSE_MS.first; performance.now() < deadline; pause += PAUSE_MS.step) {
    try {
      const value = await probe();
      if (value !== undefined) return value;
    } catch (error) {
      last = error;
    }
    await sleep(Math.min(pause, PAUSE_MS.longest));
  }
  throw new Error(`Gave up after ${timeoutMs} ms waiting for ${what}: ${String(last)}`);
}
