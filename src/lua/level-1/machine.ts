import type { ErrorReply, Reply } from '../../resp/reply.ts';
import { loadImage } from '../binary/start-image.ts';
import { bitLibrary } from '../bits.ts';
import { type Functions, registrationLibrary } from '../functions.ts';
import { Lua, type LuaFunction, LuaRaise } from '../lua.ts';
import { LIBRARY_NAME, LuaMachine, SCRIPT_NAME } from '../machine.ts';
import { LuaMemory } from '../memory.ts';
import { messagePackLibrary } from '../message-pack.ts';
import { readReply } from '../replies.ts';
import { structLibrary } from '../struct.ts';
import { hookIndex, type LuaExports } from '../wasm.ts';
import { boundedGlobals, boundedStrings, boundedTables } from './bounds.ts';
import { LEVEL_1_PRICES, level1Json, level1Random, level1Redis } from './libraries.ts';
import { patternLibrary } from './patterns.ts';
import { PRELUDE } from './prelude.ts';
import { StringTable } from './string-table.ts';

const STEPS_PER_SOURCE_CHAR = 60;
const COUNT_MASK = 8;
/** Most instructions of Lua between two looks at what a script may still cost, and steps for each. */
const HOOK_INSTRUCTIONS = 20_000;
const STEPS_PER_INSTRUCTION = 6;
/**
 * One instruction can join two strings of any length. So with many bytes in use the looks are
 * closer, and what has come or gone since the last one is charged too.
 */
const INSTRUCTION_BYTES = 70_000_000;
const STEPS_PER_BYTE = 3;
const KILOBYTES_IN_USE = 3;
const COLLECT_ALL = 2;
/** What compiled programs begin with; they could do anything to the memory of Lua. */
const COMPILED = 27;

/**
 * Lua at feature level 1, faults included: the unpatched binary, charged by a debug hook and by
 * wrappers. Scripts can see addresses, so even the order of allocations must stay as it is.
 */
export class Level1Machine extends LuaMachine {
  readonly #x: LuaExports;
  readonly #hook: number;
  /** Instructions until the next look. */
  #interval = HOOK_INSTRUCTIONS;
  /** Bytes in use at the last look. */
  #used = 0;
  readonly #memory: LuaMemory<null>;
  readonly #strings: StringTable;

  constructor(program: Uint8Array, image?: Uint8Array) {
    const lua = new Lua(program, LEVEL_1_PRICES);
    const x = lua.exports;
    super(x, lua);
    this.#x = x;
    this.lua.work = (steps) => this.running.host.work(steps);
    this.#hook = hookIndex(x, (state) => this.#look(state));
    const libraries = [
      level1Redis(this.running),
      registrationLibrary(this.registration, 'redis'),
      bitLibrary,
      level1Json,
      messagePackLibrary,
      structLibrary,
      level1Random,
      patternLibrary,
      boundedStrings,
      boundedTables,
      boundedGlobals,
    ];
    // Also with an image, because the wrappers look up the functions that they replace.
    this.open(libraries);
    if (image === undefined) this.runPrelude(PRELUDE);
    else loadImage(x, image);
    this.#memory = new LuaMemory(x);
    this.#strings = new StringTable(x, this.state);
  }

  override prepareScript(source: string): ErrorReply | null {
    return this.scriptError(this.#prepare(source, SCRIPT_NAME));
  }

  override prepareLibrary(source: string): Functions | ErrorReply {
    return this.libraryError(this.#prepare(source, LIBRARY_NAME)) ?? this.register();
  }

  override checkLibrary(source: string): Functions | ErrorReply {
    return this.prepareLibrary(source);
  }

  override result(): Reply {
    return readReply(this.lua, this.lua.top, {
      protocol: this.running.protocol,
      maxIndex: Number.POSITIVE_INFINITY,
      bytesLeft: Number.POSITIVE_INFINITY,
      isLenient: true,
    });
  }

  /** Instructions since the last look are free. */
  override settle(): void {}

  override get cacheBytes(): number {
    return this.#memory.imageBytes;
  }

  override load(source: string, name: string): string | null {
    if (source.charCodeAt(0) === COMPILED) return 'compiled code is refused';
    return super.load(source, name);
  }

  /** Called from time to time while Lua runs. */
  #look(state: number): void {
    const used = this.#x.lua_gc(state, KILOBYTES_IN_USE, 0) * 1024;
    this.lua.work(
      this.#interval * STEPS_PER_INSTRUCTION +
        Math.abs(used - this.#used) * STEPS_PER_BYTE +
        this.#strings.steps(),
    );
    this.#used = used;
    const interval = Math.max(1, Math.min(HOOK_INSTRUCTIONS, Math.floor(INSTRUCTION_BYTES / used)));
    if (interval !== this.#interval) this.#watch(state, interval);
  }

  #watch(state: number, interval: number): void {
    this.#interval = interval;
    this.#x.lua_sethook(state, this.#hook, COUNT_MASK, interval);
  }

  protected override guarded(run: LuaFunction): (state: number) => number {
    const { lua } = this;
    const x = this.#x;
    return (state) => {
      const caller = lua.state;
      lua.state = state;
      try {
        return run(lua);
      } catch (error) {
        if (!(error instanceof LuaRaise)) throw error;
        return x.lua_error(state);
      } finally {
        lua.state = caller;
      }
    };
  }

  /** Forgets everything since the start. The stack holds the error handler, at index 1. */
  reset(): void {
    this.#memory.reset();
    this.#begin();
  }

  #begin(): void {
    this.lua.state = this.state;
    this.#used = 0;
    this.#strings.begin();
    this.#watch(this.state, HOOK_INSTRUCTIONS);
  }

  /**
   * Like {@link reset} and {@link load}, but a program that was compiled before is there at once: its
   * memory, byte by byte as it was then.
   */
  #prepare(source: string, name: string): string | null {
    this.lua.work(source.length * STEPS_PER_SOURCE_CHAR);
    if (this.#memory.restore(source, name) !== null) {
      this.#begin();
    } else {
      this.reset();
      const problem = this.load(source, name);
      if (problem !== null) return problem;
      this.#x.lua_gc(this.state, COLLECT_ALL, 0);
      this.#memory.keep(source, name, null);
      this.#begin();
    }
    return null;
  }
}
