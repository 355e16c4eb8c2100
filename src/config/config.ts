import { assert } from '../base/assert.ts';
import type { Ownership } from '../base/ownership.ts';
import { localBudget } from '../budget/budget.ts';
import { Glob, globMatches } from '../commands/glob.ts';
import { Renames } from '../commands/policy/renames.ts';
import { maxDatabases } from '../keyspace/database-count.ts';
import { ErrorReply } from '../resp/reply.ts';
import { printLegacyMemory, retiredValue, translateLegacy } from './legacy.ts';
import type { Parameter } from './parameter.ts';
import {
  bareName,
  findParameter,
  namesOf,
  PARAMETERS,
  PARAMETERS_BY_SETTING,
} from './parameters.ts';
import { rewriteFile } from './rewrite.ts';
import { reasonAgainst } from './schema.ts';
import type { Settings, SettingValue } from './settings.ts';
import { defaultReading, type Reading, readValue } from './values.ts';
import { quoteWord } from './words.ts';

/** In ms. A follower asks its leader ten times a second, and needs time for the answer. */
const MIN_STALENESS = 250;

export type NameAndValue = readonly [name: string, value: string];

export interface ConfigState {
  /** This node is a member of a cluster, or was about to become one: its state is not uninitialized. */
  readonly initialized: boolean;
}

type MutableSettings = Record<string, SettingValue>;

/**
 * Looks at all settings as they would be after a change of those named `changed`; returns why they
 * cannot be so.
 */
export type SettingsCheck = (changed: ReadonlySet<string>, next: Settings) => string | null;

/** A valid value, ready to be applied. */
interface Change {
  readonly parameter: Parameter;
  readonly reading: Reading;
}

/**
 * The configuration of one node. Names may be in any case; names and values are byte strings, as on
 * the wire.
 */
export class Config {
  /** The current values: always this object; its fields change. */
  readonly settings: Settings;
  /** The configuration file this node was started with, which CONFIG REWRITE writes. */
  readonly file: string | null;
  /** Null: no program has started this node with `start()`. */
  readonly owner: Ownership | null;
  /** The `user` directives, as a file of users would have them. */
  readonly userLines: string[] = [];
  /** The `rename-command` directives. */
  readonly renames: Renames = new Renames();
  /** Made in one go: V8 turns an object that grows field by field into a slow dictionary. */
  readonly #settings: MutableSettings = Object.fromEntries(
    Object.entries(PARAMETERS_BY_SETTING).map(([setting, parameter]) => [
      setting,
      parameter.default,
    ]),
  );
  /** What CONFIG GET shows, by name. */
  readonly #texts = new Map<string, string>();
  /** Names with an explicitly chosen value, at launch or since. */
  readonly #chosen = new Set<string>();
  /** Earlier values of those that CONFIG SET has changed. */
  readonly #atLaunch = new Map<string, string>();
  readonly #listeners: ((name: string) => void)[] = [];
  /** The last word about changes by CONFIG SET: what it accepts comes into force. */
  check: SettingsCheck = () => null;

  /** All defaults. */
  constructor(file: string | null = null, owner: Ownership | null = null) {
    this.owner = owner;
    this.file = file;
    for (const parameter of PARAMETERS)
      this.#put({ parameter, reading: defaultReading(parameter) });
    // The type of the table guarantees one parameter of the right type per field.
    this.settings = this.#settings as unknown as Settings;
  }

  /** Defaults except for these values. For tests and simulations: a bad name or value is a bug. */
  static of(values: Readonly<Record<string, string>>): Config {
    const config = new Config();
    for (const [name, text] of Object.entries(values)) {
      const reason = config.assign(name, text);
      assert(reason === null, `${name} ${text}: ${reason ?? ''}`);
    }
    return config;
  }

  /** Sets a value as at launch, when everything can be set; returns why it cannot be. */
  assign(name: string, text: string): string | null {
    const parameter = findParameter(name);
    if (parameter === undefined) return 'Bad directive or wrong number of arguments';
    const change = this.#read(parameter, text);
    if ('reason' in change) return change.reason;
    this.#take(change);
    return null;
  }

  /**
   * Shows and uses `text` for a value that was left open and is now known (this node's address or
   * number, the full path of its folder). It was not chosen, so CONFIG REWRITE omits it.
   */
  supply(name: string, text: string): void {
    const parameter = findParameter(name);
    assert(parameter !== undefined, 'only known parameters are supplied');
    const change = this.#read(parameter, text);
    assert('reading' in change, 'only valid values are supplied');
    this.#put(change);
  }

  /** Puts another server's value into force, or returns why it cannot. It does not count as chosen. */
  inherit(name: string, text: string): string | null {
    const refusal =
      findParameter(name)?.change === 'launch'
        ? this.assign(name, text)
        : (this.set([[name, text]], { initialized: true })?.text ?? null);
    this.#chosen.delete(name);
    return refusal;
  }

  /** Goes back to the default, as if no value had been given at launch. */
  unset(name: string): void {
    const parameter = findParameter(name);
    assert(parameter !== undefined, 'only known parameters are unset');
    this.#put({ parameter, reading: defaultReading(parameter) });
    this.#chosen.delete(name);
  }

  /** Whether a value was explicitly chosen for `name`. */
  isChosen(name: string): boolean {
    return this.#chosen.has(name.toLowerCase());
  }

  /** Whether the parameter has a value other than its default. */
  differs(parameter: Parameter): boolean {
    return this.#text(parameter.name) !== defaultReading(parameter).text;
  }

  /** A warning if the current value of `name` asks for something that balsa lacks. */
  warningAbout(name: string): string | null {
    const parameter = findParameter(name);
    if (parameter?.unsupported === undefined || !this.differs(parameter)) return null;
    return `${name} ${quoteWord(this.#text(parameter.name))} has no effect: ${parameter.unsupported}`;
  }

  /** CONFIG GET: each matching parameter once; hidden ones only by their exact name. */
  get(patterns: readonly string[]): NameAndValue[] {
    const shown = new Map<string, NameAndValue>();
    const budget = localBudget();
    for (const pattern of patterns) {
      if (isGlob(pattern)) {
        const glob = new Glob(pattern.toLowerCase(), budget);
        for (const parameter of PARAMETERS) {
          for (const name of namesOf(parameter)) {
            if (parameter.hidden === true || shown.has(name) || !glob.matches(name)) continue;
            shown.set(name, [name, this.#text(parameter.name)]);
          }
        }
        continue;
      }
      const name = findParameter(pattern)?.name;
      const asked = pattern.toLowerCase();
      if (name !== undefined && !shown.has(asked)) shown.set(asked, [pattern, this.#text(name)]);
    }
    return [...shown.values()];
  }

  /** CONFIG SET: applies all of `pairs`, or none and returns why. */
  set(pairs: readonly NameAndValue[], state: ConfigState): ErrorReply | null {
    const changes = this.#changes(pairs, state);
    if (changes instanceof ErrorReply) return changes;
    for (const { parameter } of changes)
      this.#atLaunch.set(parameter.name, this.launchText(parameter.name));
    for (const change of changes) this.#take(change);
    for (const { parameter } of changes) this.#tell(parameter.name);
    return null;
  }

  /** What {@link set} would change, with names and values as CONFIG GET would show them; or its error. */
  preview(pairs: readonly NameAndValue[], state: ConfigState): NameAndValue[] | ErrorReply {
    const changes = this.#changes(pairs, state);
    if (changes instanceof ErrorReply) return changes;
    return changes.map(({ parameter, reading }) => [parameter.name, reading.text]);
  }

  /** CONFIG REWRITE has written the file: the next start has the present values. */
  rewritten(): void {
    this.#atLaunch.clear();
  }

  /** The value that the node was started with, or has written to its file since. */
  launchText(name: string): string {
    return this.#atLaunch.get(name) ?? this.#text(name);
  }

  #changes(pairs: readonly NameAndValue[], state: ConfigState): Change[] | ErrorReply {
    const named = new Map<string, [parameter: Parameter, text: string]>();
    for (const [name, text] of pairs) {
      const parameter = findParameter(name);
      if (parameter === undefined) return unknownOption(name);
      if (this.#isRestated(parameter, text, state)) continue;
      const reason = named.has(parameter.name) ? 'duplicate parameter' : immutability(parameter);
      if (reason !== null) return setFailed(name, reason);
      named.set(parameter.name, [parameter, text]);
    }
    const changes: Change[] = [];
    for (const [parameter, text] of named.values()) {
      const change = this.#read(parameter, text);
      // A member of a sharded cluster is asked to empty this, which changes nothing while it has its files.
      const claimsNoSlots = parameter.name === 'raft.slot-config' && text === '';
      const locked = claimsNoSlots ? null : lockedReason(parameter, state);
      const reason = 'reason' in change ? change.reason : locked;
      if (reason !== null) return setFailed(parameter.name, reason);
      if ('reading' in change) changes.push(change);
    }
    const refusal = this.#refusal(changes);
    return refusal === null ? changes : setFailed(changes[0]?.parameter.name ?? '', refusal);
  }

  /**
   * Tools write back what CONFIG GET gave them, except what they know to be immutable in Redis. So other
   * parameters that are fixed here accept their present value.
   */
  #isRestated(parameter: Parameter, text: string, state: ConfigState): boolean {
    const isFixed = (immutability(parameter) ?? lockedReason(parameter, state)) !== null;
    return isFixed && RESTATABLE.test(parameter.name) && text === this.#text(parameter.name);
  }

  #refusal(changes: readonly Change[]): string | null {
    const next: MutableSettings = { ...this.#settings };
    for (const { parameter, reading } of changes) {
      const setting = settingOf.get(parameter.name);
      if (setting !== undefined) next[setting] = reading.value;
    }
    const changed = new Set(changes.map(({ parameter }) => parameter.name));
    const settings = next as unknown as Settings;
    return conflictIn(settings) ?? this.check(changed, settings);
  }

  /** RAFT.CONFIG GET of the first generations: Raft parameters, under the names they had then. */
  legacyGet(pattern: string): NameAndValue[] {
    const lower = pattern.toLowerCase();
    const glob = isGlob(pattern);
    const matches = (name: string): boolean => (glob ? globMatches(lower, name) : name === lower);
    const found: NameAndValue[] = [];
    for (const parameter of PARAMETERS) {
      if (!parameter.name.startsWith('raft.') || (glob && parameter.hidden === true)) continue;
      const names = [...(parameter.legacy ?? []), bareName(parameter.name), parameter.name];
      const name = names.find(matches);
      if (name !== undefined) found.push([name, this.#legacyText(parameter)]);
    }
    if (glob) return found;
    const retired = retiredValue(bareName(lower), this.settings.raftSlotConfig);
    return retired === null ? found : [[pattern, retired]];
  }

  /** RAFT.CONFIG SET of the first generations. */
  legacySet(name: string, text: string | null, state: ConfigState): ErrorReply | null {
    const shown = name.toLowerCase();
    const translation = translateLegacy(name, text ?? '', this.settings.raftSlotConfig);
    if (translation.kind === 'unknown') return new ErrorReply(`ERR invalid parameter '${shown}'`);
    if (text === null) return new ErrorReply(`ERR '${shown}' requires a value`);
    if (translation.kind === 'dropped') return null;
    const invalid = new ErrorReply(`ERR invalid '${shown}' value`);
    if (translation.kind === 'invalid') return invalid;
    const { parameter } = translation;
    if (immutability(parameter) !== null) {
      return new ErrorReply(`ERR '${shown}' only supported at load time`);
    }
    const change = this.#read(parameter, translation.text);
    if ('reason' in change) return invalid;
    if (lockedReason(parameter, state) !== null) {
      return new ErrorReply(`ERR '${shown}' only supported at before cluster init/join`);
    }
    const refusal = this.#refusal([change]);
    if (refusal !== null) return new ErrorReply(`ERR invalid '${shown}' value: ${refusal}`);
    this.#take(change);
    this.#tell(parameter.name);
    return null;
  }

  /** Calls `listener` after each change by CONFIG SET, with the parameter's name. */
  onChange(listener: (name: string) => void): void {
    this.#listeners.push(listener);
  }

  /** The text of the configuration file after CONFIG REWRITE; `old` is its current text. */
  rewrite(old: string): string {
    const values = [...this.#chosen].map((name): NameAndValue => [name, this.#text(name)]);
    return rewriteFile(old, values);
  }

  #legacyText(parameter: Parameter): string {
    const text = this.#text(parameter.name);
    return parameter.type === 'memory' ? printLegacyMemory(Number(text), text) : text;
  }

  #text(name: string): string {
    return this.#texts.get(name) ?? '';
  }

  #read(parameter: Parameter, text: string): Change | { readonly reason: string } {
    const reading = readValue(parameter, text, this.#current(parameter));
    if ('reason' in reading) return reading;
    const reason = reasonAgainst(parameter, reading.value);
    return reason === null ? { parameter, reading } : { reason };
  }

  #current(parameter: Parameter): SettingValue {
    const setting = settingOf.get(parameter.name);
    return (setting === undefined ? undefined : this.#settings[setting]) ?? parameter.default;
  }

  #take(change: Change): void {
    this.#put(change);
    this.#chosen.add(change.parameter.name);
  }

  #put({ parameter, reading }: Change): void {
    const setting = settingOf.get(parameter.name);
    if (setting !== undefined) this.#settings[setting] = reading.value;
    this.#texts.set(parameter.name, reading.text);
  }

  #tell(name: string): void {
    for (const listener of this.#listeners) listener(name);
  }
}

const settingOf: ReadonlyMap<string, string> = new Map(
  Object.entries(PARAMETERS_BY_SETTING).map(([setting, parameter]) => [parameter.name, setting]),
);

const RESTATABLE =
  /^(standalone$|gateway$|(http-)?port$|bind$|cluster-(announce-|databases$)|tls-|raft\.|ldap\.)/;

/** Why these settings cannot hold together; null if they can. */
export function conflictIn(settings: Settings): string | null {
  const { databases, raftMaxFeatureLevel, raftMaxStaleness } = settings;
  if (settings.raftReader && settings.raftWitness)
    return 'raft.reader and raft.witness exclude each other: remove one';
  if (raftMaxStaleness > 0 && raftMaxStaleness < MIN_STALENESS)
    return `raft.max-staleness ${raftMaxStaleness} is too short to keep: use at least ${MIN_STALENESS} ms, or 0`;
  const limit = maxDatabases(raftMaxFeatureLevel);
  if (databases <= limit) return null;
  return `databases ${databases} needs feature level 2: use at most ${limit}, or raise raft.max-feature-level`;
}

function isGlob(pattern: string): boolean {
  return /[*?[]/.test(pattern);
}

function immutability(parameter: Parameter): string | null {
  switch (parameter.change) {
    case 'launch':
      return "can't set immutable config";
    case 'protected':
      return "can't set protected config";
    default:
      return null;
  }
}

function lockedReason(parameter: Parameter, state: ConfigState): string | null {
  if (parameter.change !== 'before-cluster' || !state.initialized) return null;
  return 'Configuration change is not allowed after init/join for this parameter';
}

function unknownOption(name: string): ErrorReply {
  return new ErrorReply(`ERR Unknown option or number of arguments for CONFIG SET - '${name}'`);
}

export function setFailed(name: string, reason: string): ErrorReply {
  const related = `possibly related to argument '${name}'`;
  return new ErrorReply(`ERR CONFIG SET failed (${related}) - ${reason}`);
}
