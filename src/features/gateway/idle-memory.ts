import type { Core } from '../../server/feature.ts';

/** Bytes by which the process must have grown since the last release, and milliseconds between two checks. */
const GROWTH: number = 4 * 1024 * 1024;
const INTERVAL = 10_000;

/**
 * A gateway shares its machine with an application, and V8 keeps what a start or a burst has needed. So an
 * idle gateway gives that back. Its heap is small, and no command waits meanwhile.
 */
export function releaseMemoryWhenIdle(
  { events, world, now }: Pick<Core, 'events' | 'world' | 'now'>,
  gateway: { readonly isIdle: boolean },
): void {
  let checkAt = 0;
  /** The resident bytes after the last release, or 0 if they are unknown. It is null until the next tick. */
  let least: number | null = 0;
  events.tick.add(() => {
    // New work has already added to what the release has left.
    least ??= gateway.isIdle ? world.process.resident() : 0;
    if (now() < checkAt || !gateway.isIdle) return;
    checkAt = now() + INTERVAL;
    if (world.process.resident() < least + GROWTH) return;
    least = null;
    world.process.releaseMemory();
  });
}
