import { setFlagsFromString } from 'node:v8';

/** Sizes are in bytes of bytecode. */
interface CompilerFlags {
  /** How much V8 inlines into one optimized function. */
  readonly inlining: number;
  /** How much a function runs between two checks of whether to optimize it. */
  readonly budget: number;
  /** How many such checks it takes at least. They add up while the flags change. */
  readonly checks: number;
  /** A function of this size needs only one. */
  readonly small: number;
}

/** V8's defaults. Cached code is made with them. */
export const USUAL_FLAGS: CompilerFlags = { inlining: 920, budget: 67_584, checks: 3, small: 81 };
/**
 * A command passes dozens of small checks, whose calls would cost more than their work. And what runs once
 * for each batch would stay slow for the first half million writes.
 */
export const BUSY_FLAGS: CompilerFlags = { ...USUAL_FLAGS, inlining: 3000, budget: 20_000 };
/**
 * With few commands, optimizing costs more than it saves. The loops of one long command still pass
 * these checks within milliseconds.
 */
export const CALM_FLAGS: CompilerFlags = { ...BUSY_FLAGS, checks: 60, small: 0 };

export function setCompilerFlags({ inlining, budget, checks, small }: CompilerFlags): void {
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${inlining}`);
  // Later versions count calls instead, and lack these flags.
  if (!process.version.startsWith('v20.')) return;
  setFlagsFromString(`--interrupt-budget=${budget}`);
  setFlagsFromString(`--ticks-before-optimization=${checks}`);
  setFlagsFromString(`--max-bytecode-size-for-early-opt=${small}`);
}
