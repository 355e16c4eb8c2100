import { setFlagsFromString } from 'node:v8';

/** Bytes of bytecode that V8 inlines into one optimized function by default. Cached code is made with it. */
export const USUAL_INLINING = 920;
/** A command passes dozens of small checks, whose calls would cost more than their work. */
export const SERVING_INLINING = 3000;

export function setInlining(bytes: number): void {
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${bytes}`);
}
