import { type FeatureLevel, NEWEST_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import { Budget, DEFAULT_ENTRY_BYTES, Overspent } from '../../budget/budget.ts';
import type { Args } from '../../resp/args.ts';
import { aclCategories, LISTED_CATEGORIES } from '../categories.ts';
import type { Command, CommandLookup, KeySpec, PrefixUse } from '../command.ts';
import { isAbove } from '../command-table.ts';
import { Glob } from '../glob.ts';
import { keyUses } from '../key-positions.ts';
import { SENTINEL_IN_RULES } from '../sentinel/sentinel.ts';
import { accessOf } from '../server/variable-keys.ts';
import { channelsOf } from './channels.ts';
import { isForeignName } from './foreign-names.ts';

/** Why a command is refused, and the command, key or channel that it is about. */
export interface Denial {
  readonly reason: 'command' | 'key' | 'channel';
  readonly object: string;
  /** Position of the argument; 0: the command itself. */
  readonly at: number;
}

const UNKNOWN_COMMAND = 'Unknown command or category name in ACL';
export const SYNTAX = 'Syntax error';
const AFTER_ALL_KEYS =
  "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any " +
  "effect. Try 'resetkeys' to start with an empty list of patterns";
const AFTER_ALL_CHANNELS =
  "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any " +
  "effect. Try 'resetchannels' to start with an empty list of channels";
const NO_SUBCOMMAND_ARGUMENTS = 'Allowing first-arg of a subcommand is not supported';

/** For comparing a name with a pattern: hostile patterns match nothing. */
const MAX_STEPS_PER_MATCH = 10_000_000;
const budget = new Budget(DEFAULT_ENTRY_BYTES, undefined, MAX_STEPS_PER_MATCH);

function matches(pattern: string, name: string): boolean {
  budget.begin(DEFAULT_ENTRY_BYTES);
  try {
    return new Glob(pattern, budget).matches(name);
  } catch (error) {
    if (error instanceof Overspent) return false;
    throw error;
  }
}

/** Not what JavaScript takes for a space: texts are bytes. */
export const SPACE: RegExp = /[ \t-\r\0]/;

interface KeyPattern {
  readonly text: string;
  reads: boolean;
  writes: boolean;
}

/** Commands, and the keys and channels that they may use. A user has one or more of these. */
export class Selector {
  /** Names of all commands that are allowed, sub-commands included. */
  readonly #commands: Set<string> = new Set();
  /** `select|0`: allowed with this first argument only. */
  readonly #firstArguments: Set<string> = new Set();
  #hasAllCommands = false;
  /** The rules about commands since all or none were allowed, each once, in order. */
  #rules: string[] = [];
  #keys: KeyPattern[] = [];
  #hasAllKeys = false;
  #channels: string[] = [];
  #hasAllChannels = false;
  /** It decides which commands a category has. */
  readonly #level: FeatureLevel;

  constructor(level: FeatureLevel = NEWEST_LEVEL) {
    this.#level = level;
  }

  /** What must follow these rules so that they allow what they did at an earlier level. */
  static rulesToKeep(
    rules: readonly string[],
    level: FeatureLevel,
    table: CommandLookup,
  ): string[] {
    const selectors = [new Selector(level), new Selector()];
    for (const selector of selectors) for (const rule of rules) selector.apply(rule, table);
    return table
      .list()
      .filter((command) => !isAbove(command, level))
      .flatMap((command) => (command.kind === 'container' ? command.subcommands : [command]))
      .filter(({ name }) => LISTED_CATEGORIES.has(name))
      .flatMap(({ name }) => {
        const [old = [], present = []] = selectors.map((one) => one.#rulesFor(name));
        return old.join() === present.join() ? [] : old;
      });
  }

  #rulesFor(name: string): string[] {
    if (this.#commands.has(name)) return [`+${name}`];
    const limited = [...this.#firstArguments].filter((one) => one.startsWith(`${name}|`));
    return [`-${name}`, ...limited.map((one) => `+${one}`)];
  }

  get isUnlimited(): boolean {
    const hasAllCommands = this.#hasAllCommands && this.#rules.length === 0;
    return hasAllCommands && this.hasAllData;
  }

  /** It has all keys and all channels. */
  get hasAllData(): boolean {
    return this.#hasAllKeys && this.#hasAllChannels;
  }

  /** Follows one rule. Returns what is wrong with it, or null. */
  apply(rule: string, table: CommandLookup): string | null {
    switch (rule.toLowerCase()) {
      case 'allkeys':
      case '~*':
        this.#keys = [];
        this.#hasAllKeys = true;
        return null;
      case 'resetkeys':
        this.#keys = [];
        this.#hasAllKeys = false;
        return null;
      case 'allchannels':
      case '&*':
        this.#channels = [];
        this.#hasAllChannels = true;
        return null;
      case 'resetchannels':
        this.#channels = [];
        this.#hasAllChannels = false;
        return null;
      case 'allcommands':
      case '+@all':
        this.#allowAll(table);
        return null;
      case 'nocommands':
      case '-@all':
        this.#startOver(false);
        return null;
    }
    return this.#applyPart(rule, table);
  }

  #applyPart(rule: string, table: CommandLookup): string | null {
    switch (rule[0]) {
      case '~':
        return this.#addKeys(rule.slice(1), true, true);
      case '%':
        return this.#addLimitedKeys(rule);
      case '&':
        return this.#addChannel(rule.slice(1));
      case '+':
      case '-':
        return this.#change(rule.slice(1), rule[0] === '+', table);
      default:
        return SYNTAX;
    }
  }

  #addLimitedKeys(rule: string): string | null {
    const found = /^%([rw]+)~/i.exec(rule);
    if (found === null) return SYNTAX;
    const letters = (found[1] ?? '').toLowerCase();
    return this.#addKeys(rule.slice(found[0].length), letters.includes('r'), letters.includes('w'));
  }

  #addKeys(text: string, reads: boolean, writes: boolean): string | null {
    if (this.#hasAllKeys) return AFTER_ALL_KEYS;
    if (SPACE.test(text)) return SYNTAX;
    const known = this.#keys.find((pattern) => pattern.text === text);
    if (known === undefined) this.#keys.push({ text, reads, writes });
    else {
      known.reads ||= reads;
      known.writes ||= writes;
    }
    return null;
  }

  #addChannel(text: string): string | null {
    if (this.#hasAllChannels) return AFTER_ALL_CHANNELS;
    if (SPACE.test(text)) return SYNTAX;
    if (!this.#channels.includes(text)) this.#channels.push(text);
    return null;
  }

  #startOver(hasAll: boolean): void {
    this.#commands.clear();
    this.#firstArguments.clear();
    this.#rules = [];
    this.#hasAllCommands = hasAll;
  }

  #allowAll(table: CommandLookup): void {
    this.#startOver(true);
    for (const command of everyCommand(table)) this.#commands.add(command.name);
  }

  #change(what: string, isAllowed: boolean, table: CommandLookup): string | null {
    const name = what.toLowerCase();
    if (name.startsWith('@')) {
      const found = everyCommand(table).filter((one) =>
        aclCategories(one, this.#level).includes(name.slice(1)),
      );
      if (found.length === 0 && !isForeignName(name)) return UNKNOWN_COMMAND;
      for (const command of found) this.#set(command, isAllowed);
      this.#note(name, isAllowed);
      return null;
    }
    // A command's name means the same at every feature level.
    const command = table.get(name) ?? everyCommand(table).find((one) => one.name === name);
    if (command !== undefined) {
      this.#set(command, isAllowed);
      this.#note(name, isAllowed);
      return null;
    }
    const owner = table.get(name.split('|')[0] ?? '');
    const isNew = owner !== undefined && isAbove(owner, SECOND_LEVEL);
    // Which rules are accepted must not depend on commands that level 2 lacks.
    if (!isForeignName(name))
      return isNew ? UNKNOWN_COMMAND : this.#changeFirstArgument(name, isAllowed, table);
    if (isNew && isAllowed && owner.kind !== 'container') this.#firstArguments.add(name);
    this.#note(name, isAllowed);
    return null;
  }

  #changeFirstArgument(name: string, isAllowed: boolean, table: CommandLookup): string | null {
    const bar = name.lastIndexOf('|');
    const container = table.get(name.slice(0, bar));
    if (bar < 0 || container === undefined || !isAllowed) return UNKNOWN_COMMAND;
    if (container.name.includes('|')) return NO_SUBCOMMAND_ARGUMENTS;
    if (container.kind === 'container') return UNKNOWN_COMMAND;
    if (bar === name.length - 1) return SYNTAX;
    this.#firstArguments.add(name);
    this.#note(name, true);
    return null;
  }

  /** With a container all its sub-commands change. */
  #set(command: Command, isAllowed: boolean): void {
    const all = command.kind === 'container' ? [command, ...command.subcommands] : [command];
    for (const { name } of all) {
      if (isAllowed) this.#commands.add(name);
      else this.#commands.delete(name);
      for (const argument of this.#firstArguments) {
        if (argument.startsWith(`${name}|`)) this.#firstArguments.delete(argument);
      }
    }
  }

  /** Replaces earlier rules about the same commands. */
  #note(name: string, isAllowed: boolean): void {
    this.#rules = this.#rules.filter((rule) => {
      const about = rule.slice(1);
      return about !== name && !about.startsWith(`${name}|`);
    });
    this.#rules.push((isAllowed ? '+' : '-') + name);
  }

  /** Null: the command may run. */
  check(command: Command, args: Args): Denial | null {
    if (!this.#allows(command, args)) return { reason: 'command', object: command.name, at: 0 };
    if (!this.#hasAllKeys) {
      for (const { position, spec } of keyUses(command, args)) {
        const key = args.string(position);
        const access = spec.variable === true ? accessOf(command.name, args) : spec;
        if (!this.#opens(key, access ?? spec)) return { reason: 'key', object: key, at: position };
      }
      const at = this.#readsAnyKey ? 0 : patternOfKeys(command, args);
      if (at > 0) return { reason: 'key', object: args.string(at), at };
    }
    if (this.#hasAllChannels) return null;
    for (const { name, isPattern, at } of channelsOf(command, args)) {
      if (!this.opensChannel(name, isPattern)) return { reason: 'channel', object: name, at };
    }
    return null;
  }

  /** Whether any command might read this key. */
  readsKey(key: string): boolean {
    return this.#hasAllKeys || this.#opens(key, { effects: ['access'] });
  }

  /** A pattern that matches a prefix and ends in a plain `*` matches all keys with that prefix. */
  opensPrefixes({ command, index, prefixes, writes = false }: PrefixUse): boolean {
    if (
      !this.#commands.has(command) &&
      !this.#firstArguments.has(`${command}|${index.toLowerCase()}`)
    )
      return false;
    const open = this.#keys.filter(
      (one) => one.reads && (one.writes || !writes) && /^[^[\\]*\*$/.test(one.text),
    );
    return (
      this.#hasAllKeys ||
      prefixes.every((prefix) => open.some(({ text }) => text === '*' || matches(text, prefix)))
    );
  }

  opensChannel(name: string, isPattern: boolean): boolean {
    if (this.#hasAllChannels) return true;
    return this.#channels.some((pattern) =>
      isPattern ? pattern === name : matches(pattern, name),
    );
  }

  #allows(command: Command, args: Args): boolean {
    if (this.#commands.has(command.name) || command.flags.includes('no_auth')) return true;
    if (this.#firstArguments.size === 0 || args.count < 2) return false;
    return this.#firstArguments.has(`${command.name}|${args.string(1).toLowerCase()}`);
  }

  get #readsAnyKey(): boolean {
    return this.#keys.some(({ text, reads }) => reads && text === '*');
  }

  #opens(key: string, { effects = [] }: Pick<KeySpec, 'effects'>): boolean {
    const reads = effects.includes('access');
    const writes = effects.some((effect) => effect !== 'access');
    return this.#keys.some(
      (pattern) =>
        (pattern.reads || !reads) && (pattern.writes || !writes) && matches(pattern.text, key),
    );
  }

  /** Rules that make the same selector. */
  get commandRules(): string {
    return [this.#hasAllCommands ? '+@all' : '-@all', ...this.#rules].join(' ');
  }

  get keyRules(): string {
    if (this.#hasAllKeys) return '~*';
    return this.#keys.map(ruleOf).join(' ');
  }

  /** Without `resetchannels`, which a description needs and GETUSER leaves out. */
  get channelRules(): string {
    if (this.#hasAllChannels) return '&*';
    return this.#channels.map((channel) => `&${channel}`).join(' ');
  }

  describe(): string {
    const reset = this.#hasAllChannels ? '' : 'resetchannels';
    const parts = [this.keyRules, reset, this.channelRules, this.commandRules];
    return parts.filter((part) => part !== '').join(' ');
  }
}

/** Where SORT names keys by a pattern: they may be any. 0: nowhere. */
function patternOfKeys({ keys = [] }: Command, args: Args): number {
  if (!keys.some((spec) => 'unknown' in spec && spec.access === 'RO')) return 0;
  for (let at = 2; at + 1 < args.count; at++) {
    const isPattern = args.is(at, 'BY') || args.is(at, 'GET');
    if (isPattern && args.string(at + 1).includes('*')) return at + 1;
  }
  return 0;
}

function ruleOf({ text, reads, writes }: KeyPattern): string {
  if (reads && writes) return `~${text}`;
  return `%${reads ? 'R' : 'W'}~${text}`;
}

function everyCommand(table: CommandLookup): readonly Command[] {
  return [...table.list(), SENTINEL_IN_RULES].flatMap(withSubcommands);
}

function withSubcommands(command: Command): readonly Command[] {
  return command.kind === 'container' ? [command, ...command.subcommands] : [command];
}
