/**
 * A *start image* is Lua's memory with the sandbox set up: C's static data, then its heap. The build
 * makes it, because running the prelude would have V8 compile and optimize half of Lua on each node.
 */
import type { LuaExports } from '../wasm.ts';
import { HEAP_END } from './layout.ts';

export function saveImage(x: LuaExports): Uint8Array {
  const memory = Buffer.from(x.memory.buffer);
  return Buffer.concat([
    memory.subarray(0, x.emscripten_stack_get_end()),
    memory.subarray(x.emscripten_stack_get_base(), memory.readUInt32LE(HEAP_END)),
  ]);
}

/** The table of functions is not in memory: the caller fills it in the same order as the build did. */
export function loadImage(x: LuaExports, image: Uint8Array): void {
  const memory = new Uint8Array(x.memory.buffer);
  const [staticBytes, heapStart] = [x.emscripten_stack_get_end(), x.emscripten_stack_get_base()];
  memory.set(image.subarray(0, staticBytes));
  memory.set(image.subarray(staticBytes), heapStart);
}
