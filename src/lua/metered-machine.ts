import { type ErrorReply, isError, type Reply } from '../resp/reply.ts';
import { FIELD } from './binary/layout.ts';
import { loadImage } from './binary/start-image.ts';
import { bitLibrary } from './bits.ts';
import { type Functions, registrationLibrary } from './functions.ts';
import { jsonModules } from './json-modules.ts';
import { GLOBALS, type LuaLibrary } from './library.ts';
import { repeatString } from './long-strings.ts';
import { type LuaFunction, LuaRaise } from './lua.ts';
import { LIBRARY_NAME, LuaMachine, SCRIPT_NAME } from './machine.ts';
import { MarkedMemory } from './marked-memory.ts';
import { messagePackLibrary } from './message-pack.ts';
import { MeteredLua } from './metered-lua.ts';
import { PRELUDE } from './prelude.ts';
import { CALL_STEPS, STEPS_BY_FUNCTION } from './prices.ts';
import { randomLibrary } from './random.ts';
import { NO_HOST, redisLibrary, type Sha1 } from './redis-library.ts';
import { readReply } from './replies.ts';
import { structLibrary } from './struct.ts';
import { LONG_JUMP } from './wasm.ts';

/** To copy a compiled program back into memory. */
const START_STEPS = 5000;
const STEPS_PER_SOURCE_CHAR = 1;
/** A program that takes longer to compile and load is charged for that, and not cached. */
const MAX_FREE_STEPS = 1_000_000_000;
/** Caching takes about this long. A program that compiles faster is cached at its second run. */
const KEEPING_STEPS = 100_000;
const MAX_SEEN_ONCE = 500;
/** For an exception in JavaScript. */
const THROW_STEPS = 4000;
const STEPS_PER_SECOND = 1e9;
/** Most scripts allocate less than this, and so never collect garbage. */
const UNCOLLECTED_BYTES: number = 256 * 1024;
/** From this size on the heap grows by a fixed amount between collections, and does not double. */
const CROWDED_BYTES: number = 128 * 1024 * 1024;
const CROWDED_GROWTH_BYTES: number = 16 * 1024 * 1024;
const COLLECT_ALL = 2;
/** Replies are read and encoded by recursion, into the heap of the server. */
const MAX_REPLY_DEPTH = 1000;
const MAX_REPLY_BYTES: number = 256 * 1024 * 1024;

/** Lua from feature level 2 on: a patched binary that counts its own instructions. */
export class MeteredMachine extends LuaMachine<MeteredLua> {
  #memory: MarkedMemory<Functions | null>;
  #image: Uint8Array | undefined;
  readonly #seenOnce: Set<string> = new Set();
  readonly #charge = (steps: number): void => {
    this.#hastenCollection();
    this.running.host.work(steps);
  };

  /** Without an image it sets the sandbox up itself, in which scripts see `redisVersion`. */
  constructor(program: Uint8Array, sha1: Sha1, image?: Uint8Array, redisVersion?: string) {
    const lua = new MeteredLua(program);
    super(lua.exports, lua);
    const libraries: LuaLibrary[] = [
      redisLibrary(this.running, sha1, undefined, redisVersion),
      registrationLibrary(this.registration, 'redis'),
      registrationLibrary(this.registration, 'server'),
      bitLibrary,
      jsonModules(lua, (run, name) => this.functionIndex(run, name)),
      messagePackLibrary,
      structLibrary,
      randomLibrary(this.running),
      { name: 'string', functions: { rep: repeatString } },
      this.#osLibrary(),
      sandboxLibrary(lua),
    ];
    if (image === undefined) {
      this.open(libraries);
      this.runPrelude(PRELUDE);
      lua.exports.lua_gc(this.state, COLLECT_ALL, 0);
      this.#postponeCollection();
    } else {
      for (const { functions } of libraries)
        for (const [name, run] of Object.entries(functions)) this.functionIndex(run, name);
      loadImage(lua.exports, image);
    }
    this.#image = image;
    this.#memory = new MarkedMemory(lua);
  }

  /** Programs start from this image from now on. Another one than before empties the cache. */
  useImage(image: Uint8Array): void {
    if (image === this.#image) return;
    this.#memory.reset();
    loadImage(this.lua.exports, image);
    this.#image = image;
    this.#memory = new MarkedMemory(this.lua);
  }

  /** The clock shows the work that the script has done, so it is the same on every node. */
  #osLibrary(): LuaLibrary {
    const clock: LuaFunction = (lua) => {
      const own = this.lua.settle();
      lua.push((this.running.host.steps?.() ?? own) / STEPS_PER_SECOND);
      return 1;
    };
    return { name: 'os', functions: { clock } };
  }

  protected override guarded(run: LuaFunction, name: string): (state: number) => number {
    const price = STEPS_BY_FUNCTION[name] ?? CALL_STEPS;
    const { lua } = this;
    return (state) => {
      const caller = lua.state;
      lua.state = state;
      try {
        lua.work(price);
        return run(lua);
      } catch (error) {
        if (error !== LONG_JUMP && !(error instanceof LuaRaise)) throw error;
        lua.work(THROW_STEPS);
        // C goes on unwinding when this function returns.
        return error === LONG_JUMP ? 0 : lua.exports.lua_error(state);
      } finally {
        lua.state = caller;
      }
    };
  }

  override get heapBytes(): number {
    return this.lua.words[(this.globalState + FIELD.totalBytes) >> 2] as number;
  }

  override get cacheBytes(): number {
    return this.#memory.imageBytes;
  }

  override prepareScript(source: string): ErrorReply | null {
    const result = this.#prepare(source, SCRIPT_NAME, () =>
      this.scriptError(this.load(source, SCRIPT_NAME)),
    );
    return isError(result) ? result : null;
  }

  override prepareLibrary(source: string): Functions | ErrorReply {
    return this.#prepare(source, LIBRARY_NAME, () => this.#loadLibrary(source)) ?? new Map();
  }

  override checkLibrary(source: string): Functions | ErrorReply {
    this.#reset(this.#charge);
    const functions = this.#loadLibrary(source);
    this.lua.settle(START_STEPS);
    return functions;
  }

  #loadLibrary(source: string): Functions | ErrorReply {
    return this.libraryError(this.load(source, LIBRARY_NAME)) ?? this.register();
  }

  /** A program that the cache could hold costs the same whether this node's cache holds it or not. */
  #prepare(
    source: string,
    name: string,
    load: () => Functions | ErrorReply | null,
  ): Functions | ErrorReply | null {
    const image = this.#memory.restore(source, name);
    const result = image === null ? this.#loadAndKeep(source, name, load) : image.facts;
    this.lua.state = this.state;
    this.lua.meter(this.#charge);
    this.lua.settle(START_STEPS + source.length * STEPS_PER_SOURCE_CHAR);
    return result;
  }

  #loadAndKeep(
    source: string,
    name: string,
    load: () => Functions | ErrorReply | null,
  ): Functions | ErrorReply | null {
    let total = 0;
    let unpaid = 0;
    this.#reset((steps) => {
      total += steps;
      unpaid += steps;
      if (total <= MAX_FREE_STEPS) return;
      this.#charge(unpaid);
      unpaid = 0;
    });
    // A library logs when it is installed. The host must not see whether it was cached.
    const { host } = this.running;
    this.running.host = { ...NO_HOST, work: (steps) => host.work(steps) };
    const result = load();
    this.running.host = host;
    this.lua.settle();
    this.#postponeCollection();
    if (isError(result)) this.#charge(unpaid);
    else if (total <= MAX_FREE_STEPS && (total > KEEPING_STEPS || this.#isRepeated(source))) {
      this.#memory.keep(source, name, result);
    }
    return result;
  }

  #isRepeated(source: string): boolean {
    if (this.#seenOnce.delete(source)) return true;
    if (this.#seenOnce.size >= MAX_SEEN_ONCE) this.#seenOnce.clear();
    this.#seenOnce.add(source);
    return false;
  }

  #reset(charge: (steps: number) => void): void {
    this.#memory.reset();
    this.lua.state = this.state;
    this.lua.meter(charge);
  }

  #postponeCollection(): void {
    const threshold = 2 * this.heapBytes + UNCOLLECTED_BYTES;
    this.lua.setWord(this.globalState + FIELD.gcThreshold, threshold);
  }

  /** Lua 5.1 does not collect when memory runs out, so garbage alone could end a script. */
  #hastenCollection(): void {
    const { words } = this.lua;
    const at = this.globalState + FIELD.gcThreshold;
    const latest = Math.max(CROWDED_BYTES, this.heapBytes + CROWDED_GROWTH_BYTES);
    if ((words[at >> 2] as number) >>> 0 > latest) this.lua.setWord(at, latest);
  }

  override setList(name: string, items: readonly string[]): void {
    this.lua.setReadOnly(GLOBALS, false);
    super.setList(name, items);
    this.lua.setReadOnly(GLOBALS, true);
  }

  override result(): Reply {
    const { lua } = this;
    return readReply(lua, lua.top, {
      protocol: this.running.protocol,
      maxIndex: lua.top + MAX_REPLY_DEPTH,
      bytesLeft: MAX_REPLY_BYTES,
      isLenient: false,
    });
  }

  override settle(): void {
    this.lua.settle();
  }
}

/** What the prelude cannot write in Lua. */
function sandboxLibrary(metered: MeteredLua): LuaLibrary {
  const functions: Record<string, LuaFunction> = {
    set_read_only(lua) {
      metered.setReadOnly(1, lua.boolean(2));
      return 0;
    },
    missing_global(lua) {
      const name = lua.text(2);
      return lua.fail(
        name === null
          ? 'Second argument to luaProtectedTableError must be a string or number'
          : `Script attempted to access nonexistent global variable '${name}'`,
      );
    },
  };
  return { name: 'sandbox', functions };
}
