import { setFlagsFromString } from 'node:v8';

/** Sizes are in bytes of bytecode. Only Node.js 20 has the checks. */
interface CompilerFlags {
  /** How much V8 inlines into one optimized function. */
  readonly inlining: number;
  /** A function of this size is inlined even beyond that. */
  readonly alwaysInlined?: number;
  /** How much a function runs between two checks of whether to optimize it. */
  readonly budget: number;
  /** How many such checks it takes at least. */
  readonly checks: number;
  /** A function of this size needs only one. */
  readonly small: number;
  /** A function needs one more check for each so many of its bytes. */
  readonly bytesPerCheck?: number;
  /** From Node.js 24 on, a function that Maglev has compiled is optimized fully after so many calls. */
  readonly calls?: number;
}

const NODE_VERSION: number = Number.parseInt(process.versions.node, 10);
/** A command passes dozens of small checks, whose calls would cost more than their work. */
const DEEP_INLINING = 3000;
/** A cold server can afford this much. The busiest code keeps the depth that it first gets. */
const MODERATE_INLINING = 1700;

/** V8's defaults for `alwaysInlined` and `calls`. */
const USUALLY_INLINED: number = NODE_VERSION >= 26 ? 30 : 27;
const USUAL_CALLS: number = NODE_VERSION >= 25 ? 16_000 : 10_000;

/** V8's defaults. Cached code is made with them. */
export const USUAL_FLAGS: CompilerFlags = { inlining: 920, budget: 67_584, checks: 3, small: 81 };
/**
 * Node.js 20 would optimize hundreds of tiny functions before the large ones that inline them. With these
 * flags, whatever runs most comes first. Maglev's code is fast enough to let its slow successor wait.
 * Without Maglev, deep inlining would double the time until the code is fast.
 */
export const SERVER_FLAGS: CompilerFlags = {
  ...USUAL_FLAGS,
  inlining: NODE_VERSION >= 24 ? DEEP_INLINING : MODERATE_INLINING,
  alwaysInlined: 70,
  budget: 130_000,
  small: 0,
  bytesPerCheck: 5000,
  calls: 15_000,
};
/** Once the commands are fast, V8 has time for what runs only once for each batch of them. */
export const WARM_FLAGS: CompilerFlags = {
  ...SERVER_FLAGS,
  inlining: DEEP_INLINING,
  budget: 16_000,
  calls: 3000,
};

export function setCompilerFlags(flags: CompilerFlags): void {
  const { inlining, budget, checks, small, bytesPerCheck = 150, calls = USUAL_CALLS } = flags;
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${inlining}`);
  setFlagsFromString(`--max-inlined-bytecode-size-small=${flags.alwaysInlined ?? USUALLY_INLINED}`);
  if (NODE_VERSION >= 24) setFlagsFromString(`--invocation-count-for-turbofan=${calls}`);
  if (NODE_VERSION !== 20) return;
  setFlagsFromString(`--interrupt-budget=${budget}`);
  setFlagsFromString(`--ticks-before-optimization=${checks}`);
  setFlagsFromString(`--max-bytecode-size-for-early-opt=${small}`);
  setFlagsFromString(`--bytecode-size-allowance-per-tick=${bytesPerCheck}`);
}
