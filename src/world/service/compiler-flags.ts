import { setFlagsFromString } from 'node:v8';

/** Both in bytes of bytecode. */
interface CompilerFlags {
  /** How much V8 inlines into one optimized function. */
  readonly inlining: number;
  /** How much a function runs before V8 considers optimizing it. */
  readonly budget: number;
}

/** V8's defaults. Cached code is made with them. */
export const USUAL_FLAGS: CompilerFlags = { inlining: 920, budget: 67_584 };
/**
 * A command passes dozens of small checks, whose calls would cost more than their work. And what runs once
 * for each batch would stay slow for the first half million writes.
 */
export const SERVING_FLAGS: CompilerFlags = { inlining: 3000, budget: 20_000 };

export function setCompilerFlags({ inlining, budget }: CompilerFlags): void {
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${inlining}`);
  // Later versions count calls instead, and lack the flag.
  if (process.version.startsWith('v20.')) setFlagsFromString(`--interrupt-budget=${budget}`);
}
