import { assert } from '../base/assert.ts';
import { type FeatureLevel, NEWEST_LEVEL } from '../base/feature-level.ts';
import type { Args } from '../resp/args.ts';
import { ErrorReply } from '../resp/reply.ts';
import type { Command, ContainerCommand, DataCommand, LocalCommand } from './command.ts';
import { wrongArity } from './errors.ts';
import { missingReason } from './missing.ts';

/** Redis cuts what it quotes in errors to this length. */
const QUOTED_CHARS = 128;

/** Finds commands by name. */
export class CommandTable {
  hidden: ReadonlySet<string> = new Set();
  readonly #commands: readonly Command[];
  readonly #level: () => FeatureLevel;
  readonly #names: NameIndex<Command>;
  readonly #internal: NameIndex<DataCommand>;
  readonly #internals: ReadonlySet<Command>;
  readonly #subcommands: ReadonlyMap<Command, NameIndex<DataCommand | LocalCommand>>;

  /**
   * Names must be unique. `internal` returns the commands that nodes send each other and write to
   * the log, which clients do not know.
   */
  constructor(
    commands: readonly Command[],
    internal: (table: CommandTable) => readonly DataCommand[] = () => [],
    level: () => FeatureLevel = () => NEWEST_LEVEL,
  ) {
    this.#level = level;
    this.#commands = commands;
    const internals = internal(this);
    this.#internals = new Set(internals);
    this.#internal = new NameIndex(internals, (command) => command.name);
    this.#names = new NameIndex(commands, (command) => command.name);
    const subcommands = new Map<Command, NameIndex<DataCommand | LocalCommand>>();
    for (const command of commands) {
      if (command.kind !== 'container') continue;
      const index = new NameIndex(command.subcommands, (sub) =>
        sub.name.slice(command.name.length + 1),
      );
      subcommands.set(command, index);
    }
    this.#subcommands = subcommands;
  }

  /** The command named by argument `i`, in any case. Containers are returned themselves. */
  lookup(args: Args, i = 0): Command | undefined {
    return this.#names.find(args.buffer, args.start(i), args.end(i));
  }

  /** The command with this name; sub-commands are named `client|id`. */
  get(name: string): Command | undefined {
    const bytes = Buffer.from(name, 'latin1');
    const bar = bytes.indexOf('|');
    if (bar === -1) return this.#names.find(bytes, 0, bytes.length);
    const container = this.#names.find(bytes, 0, bar);
    if (container === undefined) return undefined;
    const found = this.#subcommands.get(container)?.find(bytes, bar + 1, bytes.length);
    return found !== undefined && this.#isTooNew(found) ? undefined : found;
  }

  #isTooNew({ level }: Command): boolean {
    return level !== undefined && level > this.#level();
  }

  /** The command, or an error if it is above the feature level. It need not be in the table. */
  admit<C extends Command>(command: C): C | LevelError {
    return this.#isTooNew(command) ? new LevelError(command, this.#level()) : command;
  }

  /** All commands in the order given, without sub-commands. */
  list(): readonly Command[] {
    return this.#commands;
  }

  /**
   * The command that `args` mean, sub-commands included, or an error if it is unknown or above the
   * feature level. {@link arityError} checks the number of arguments.
   */
  resolve(args: Args): DataCommand | LocalCommand | ErrorReply {
    return this.#known(args) ?? unknownCommand(args);
  }

  /** Like {@link resolve}, but also finds internal commands: for arguments from another node or the log. */
  resolveInternal(args: Args): DataCommand | LocalCommand | ErrorReply {
    const known = this.#known(args);
    if (known !== undefined) return known;
    return this.#internal.find(args.buffer, args.start(0), args.end(0)) ?? unknownCommand(args);
  }

  #known(args: Args): DataCommand | LocalCommand | ErrorReply | undefined {
    const command = this.lookup(args);
    if (command === undefined) return undefined;
    // A node answers a local command by itself, whichever release the others run.
    if (command.kind !== 'local' && this.#isTooNew(command))
      return new LevelError(command, this.#level());
    return command.kind === 'container' ? this.#resolveSubcommand(command, args) : command;
  }

  isInternal(command: Command): boolean {
    return this.#internals.has(command);
  }

  /** Like {@link get}, for a name from stored data, which may be that of an internal command. */
  stored(name: string): Command | undefined {
    return this.get(name) ?? this.#internalNamed(name);
  }

  #internalNamed(name: string): DataCommand | undefined {
    const bytes = Buffer.from(name, 'latin1');
    return this.#internal.find(bytes, 0, bytes.length);
  }

  /** The internal command with this name, which must exist. */
  internal(name: string): DataCommand {
    const command = this.#internalNamed(name);
    assert(command !== undefined, 'an internal command is asked for by its name');
    return command;
  }

  #resolveSubcommand(
    container: ContainerCommand,
    args: Args,
  ): DataCommand | LocalCommand | ErrorReply {
    if (args.count === 1) return container.bare ?? wrongArity(container.name);
    const index = this.#subcommands.get(container);
    const found = index?.find(args.buffer, args.start(1), args.end(1));
    if (found === undefined) return unknownSubcommand(container, args);
    return this.admit(found);
  }
}

/** Returns an error if the command does not accept this number of arguments, and otherwise null. */
export function arityError(command: Command, args: Args): ErrorReply | null {
  const { arity } = command;
  const fits = arity >= 0 ? args.count === arity : args.count >= -arity;
  return fits ? null : wrongArity(command.name);
}

/** Whether the releases of feature level `level` lack the command. */
export function isAbove(command: Command, level: FeatureLevel): boolean {
  return command.level !== undefined && command.level > level;
}

/**
 * `balsa-admin compare` learns from this text that a cluster cannot run a command yet. Tools of other
 * releases match on it, so it is protocol and must not be reworded.
 */
export const NEEDS_LEVEL_TEXT = 'needs feature level';

/** Refuses a command that some nodes of the cluster may not know. */
export class LevelError extends ErrorReply {
  constructor({ name, level }: Command, current: FeatureLevel) {
    super(
      `ERR '${name}' ${NEEDS_LEVEL_TEXT} ${level}, and the cluster is at level ${current}. ` +
        'Upgrade all nodes, and check raft.max-feature-level',
    );
  }
}

export function unknownCommand(args: Args): ErrorReply {
  const name = quote(args, 0, QUOTED_CHARS);
  const reason = missingReason(name);
  if (reason !== null) return new ErrorReply(`ERR unknown command '${name}'. ${reason}`);
  let quoted = '';
  for (let i = 1; i < args.count && quoted.length < QUOTED_CHARS; i++) {
    quoted += `'${quote(args, i, QUOTED_CHARS - quoted.length)}' `;
  }
  return new ErrorReply(`ERR unknown command '${name}', with args beginning with: ${quoted}`);
}

function unknownSubcommand(container: ContainerCommand, args: Args): ErrorReply {
  const name = quote(args, 1, QUOTED_CHARS);
  const help = `Try ${container.name.toUpperCase()} HELP.`;
  const hint = missingReason(`${container.name}|${name}`) ?? help;
  return new ErrorReply(`ERR unknown subcommand '${name}'. ${hint}`);
}

/** The beginning of an argument, cut at a zero byte as a C string would be. */
function quote(args: Args, i: number, length: number): string {
  const start = args.start(i);
  const text = args.buffer.latin1Slice(start, Math.min(args.end(i), start + length));
  const zero = text.indexOf('\0');
  return zero === -1 ? text : text.slice(0, zero);
}

/** Open addressing over lower-case ASCII names, looked up by bytes in any case. */
class NameIndex<T> {
  readonly #slots: (T | undefined)[];
  readonly #names: string[];
  readonly #mask: number;

  constructor(items: readonly T[], nameOf: (item: T) => string) {
    let capacity = 8;
    while (capacity < items.length * 4) capacity *= 2;
    this.#mask = capacity - 1;
    this.#slots = new Array<T | undefined>(capacity).fill(undefined);
    this.#names = new Array<string>(capacity).fill('');
    for (const item of items) {
      const name = nameOf(item);
      const bytes = Buffer.from(name, 'latin1');
      assert(name === name.toLowerCase(), 'commands are named in lower case');
      let at = hashName(bytes, 0, bytes.length) & this.#mask;
      while (this.#slots[at] !== undefined) {
        assert(this.#names[at] !== name, 'a command is in the table once');
        at = (at + 1) & this.#mask;
      }
      this.#slots[at] = item;
      this.#names[at] = name;
    }
  }

  find(buffer: Buffer, start: number, end: number): T | undefined {
    let at = hashName(buffer, start, end) & this.#mask;
    for (;;) {
      const item = this.#slots[at];
      if (item === undefined) return undefined;
      if (equalsName(this.#names[at] as string, buffer, start, end)) return item;
      at = (at + 1) & this.#mask;
    }
  }
}

/** Upper and lower case of a letter differ in this bit. */
const CASE_BIT = 0x20;

function hashName(buffer: Buffer, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let i = start; i < end; i++) {
    hash = Math.imul(hash ^ ((buffer[i] as number) | CASE_BIT), 0x01000193);
  }
  return hash ^ (hash >>> 15);
}

function equalsName(name: string, buffer: Buffer, start: number, end: number): boolean {
  if (name.length !== end - start) return false;
  for (let i = 0; i < name.length; i++) {
    const byte = buffer[start + i] as number;
    const lower = byte >= 65 && byte <= 90 ? byte | CASE_BIT : byte;
    if (lower !== name.charCodeAt(i)) return false;
  }
  return true;
}
