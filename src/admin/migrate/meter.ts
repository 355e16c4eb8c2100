import type { AdminTools } from '../tools.ts';

const TELL_MS = 200;

/** Shows how far a long task is. */
export class Meter {
  readonly #tools: AdminTools;
  readonly #startedAt: number;
  #toldAt: number = Number.NEGATIVE_INFINITY;

  constructor(tools: AdminTools) {
    this.#tools = tools;
    this.#startedAt = tools.world.clock.monotonic();
  }

  /** Since the start, as `1.25 s`. */
  get elapsed(): string {
    return `${((this.#tools.world.clock.monotonic() - this.#startedAt) / 1000).toFixed(2)} s`;
  }

  /** `text` is asked a few times a second at most. */
  show(text: () => string): void {
    const now = this.#tools.world.clock.monotonic();
    if (now - this.#toldAt < TELL_MS) return;
    this.#toldAt = now;
    this.#tools.progress(text());
  }

  warn(text: string): void {
    this.#tools.progress('');
    this.#tools.error(`balsa-admin: WARNING: ${text}`);
  }

  finish(summary: string): void {
    this.#tools.progress('');
    this.#tools.out(summary);
  }
}

export function percentText(part: number): string {
  return `${Math.min(100, Math.floor(part * 100))}%`;
}
