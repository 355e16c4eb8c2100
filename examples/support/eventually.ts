import { setTimeout as sleep } from 'node:timers/promises';

/** Calls `probe` until it returns something other than undefined; rejects after `timeoutMs`. */
export async function eventually<T>(
  what: string,
  probe: () => Promise<T | undefined> | T | undefined,
  timeoutMs = 15_000,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  let last: unknown = 'it never became true';
  while (performance.now() < deadline) {
    try {
      const value = await probe();
      if (value !== undefined) return value;
    } catch (error) {
      last = error;
    }
    await sleep(20);
  }
  throw new Error(`Gave up after ${timeoutMs} ms waiting for ${what}: ${String(last)}`);
}
