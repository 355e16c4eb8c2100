import { PROGRAMS_INDEX } from '../keyspace/keyspace.ts';
import type {
  CommandObserver,
  KeyChange,
  KeyObserver,
  ObservedCommand,
} from '../keyspace/observer.ts';
import type { Outbox } from '../keyspace/outbox.ts';
import { publishSubkeys, SUBKEY_CHANNELS } from './pubsub/subkey-events.ts';

/** What `A` in `notify-keyspace-events` stands for. */
export const ALL_EVENTS = 'g$lshzxetd';

/** The class of what commands of a group do. */
const CLASSES: Readonly<Record<string, string>> = {
  generic: 'g',
  string: '$',
  bitmap: '$',
  hyperloglog: '$',
  list: 'l',
  set: 's',
  hash: 'h',
  'sorted-set': 'z',
  geo: 'z',
  stream: 't',
  json: 'd',
  bf: 'd',
  search: 'd',
};

/** Events of another class than their command's. */
const OTHER_CLASSES: ReadonlyMap<string, string> = new Map([
  ['del', 'g'],
  ['expire', 'g'],
  ['persist', 'g'],
  ['sortstore', 'l'],
  ['new', 'n'],
  ['overwritten', 'o'],
  ['type_changed', 'c'],
  ['keymiss', 'm'],
  ['expired', 'x'],
  ['evicted', 'e'],
  ['hexpired', 'h'],
  ['hdel', 'h'],
]);

/** An overwrite by the commands with these events is told after them, and any other before its event. */
const BEFORE_OVERWRITES: ReadonlySet<string> = new Set(['rename_to', 'copy_to', 'restore']);

/** Groups whose commands take elements away, and delete the key with the last one. */
const COLLECTIONS: readonly string[] = ['list', 'set', 'hash', 'sorted-set'];

/** What the changes of a command are called. */
interface Rule {
  readonly event: string | null;
  readonly kind: string;
  /** What a deleted key is told of: its last element was taken away, or it was only deleted. */
  readonly deletion: 'last-element' | 'key' | 'none';
}

function ruleOf(command: ObservedCommand): Rule {
  const { name, group } = command;
  const kind = CLASSES[group] ?? 'g';
  // What the server does to its keys by itself has no name.
  const event = group in CLASSES ? command.event : null;
  const isTold = event === null;
  if (isTold && kind === 'g') return { event, kind, deletion: 'none' };
  const takes = !isTold && COLLECTIONS.includes(group) && !name.endsWith('store');
  return {
    event: event === undefined ? name.replace('|', '-') : event,
    kind,
    deletion: takes ? 'last-element' : 'key',
  };
}

/**
 * Keyspace notifications: publishes what happens to keys under Redis's names, on every node that
 * applies it. Most names follow from the command and the kind of change.
 */
export class KeyEvents implements KeyObserver, CommandObserver {
  readonly #outbox: Outbox;
  readonly #classes: string;
  readonly #isForeign: (db: number, key: string) => boolean;
  readonly #isReplica: () => boolean;
  readonly #rules: Map<string, Rule> = new Map();
  readonly #hasSubkeys: boolean;
  #rule: Rule = ruleOf({ name: '', group: '' });
  /** The events of an overwrite that is not told yet. */
  #overwrite: readonly string[] = [];
  /** Those of a hash that the command has changed, and those that are expiring. */
  #fields: string[] = [];
  #expiredFields: readonly string[] = [];

  /**
   * `classes`: as `notify-keyspace-events` has them. Keys of other groups' slots cause no events.
   * While `isReplica`, expiry and eviction are told as deletions, as by a replica of Redis.
   */
  constructor(
    outbox: Outbox,
    classes: string,
    isForeign: (db: number, key: string) => boolean = () => false,
    isReplica: () => boolean = () => false,
  ) {
    this.#isReplica = isReplica;
    this.#isForeign = isForeign;
    this.#outbox = outbox;
    this.#classes = classes.replace('A', ALL_EVENTS);
    this.#hasSubkeys = [...SUBKEY_CHANNELS].some((channel) => classes.includes(channel));
  }

  begins(command: ObservedCommand): void {
    const { name } = command;
    let rule = this.#rules.get(name);
    if (rule === undefined) {
      rule = ruleOf(command);
      this.#rules.set(name, rule);
    }
    this.#rule = rule;
    if (this.#overwrite.length > 0) this.#overwrite = [];
    if (this.#fields.length > 0) this.#fields = [];
  }

  overwrites(db: number, key: string, changesType: boolean): void {
    this.#overwrite = changesType ? ['overwritten', 'type_changed'] : ['overwritten'];
    if (this.#rule.deletion !== 'none') this.#tellOverwrite(db, key);
  }

  changesField(field: string): void {
    if (this.#hasSubkeys) this.#fields.push(field);
  }

  expiresFields(fields: readonly string[]): void {
    if (this.#hasSubkeys) this.#expiredFields = fields;
  }

  changed(db: number, key: string, how: KeyChange): void {
    const { event, deletion } = this.#rule;
    switch (how) {
      case 'added':
        this.told(db, key, 'new');
        if (event !== null) this.told(db, key, event);
        return;
      case 'changed':
        if (event !== null) this.told(db, key, event);
        else if (deletion === 'none') this.told(db, key, 'new');
        return;
      case 'deadline':
        if (deletion !== 'none') this.told(db, key, 'expire');
        return;
      case 'persisted':
        this.told(db, key, 'persist');
        return;
      case 'deleted':
        if (deletion === 'last-element' && event !== null) this.told(db, key, event);
        if (deletion !== 'none') this.told(db, key, 'del');
        return;
      case 'expired':
      case 'evicted':
        this.told(db, key, this.#isReplica() ? 'del' : how);
        return;
      default:
        this.#publish(db, key, this.#isReplica() ? 'hdel' : 'hexpired', this.#expiredFields);
        this.#expiredFields = [];
        if (how === 'fields-gone') this.told(db, key, 'del');
    }
  }

  /** As in Redis, nobody is told of keys that go with their database. */
  replaced(): void {}

  told(db: number, key: string, event: string): void {
    this.#publish(db, key, event, this.#fields);
    if (this.#overwrite.length > 0 && BEFORE_OVERWRITES.has(event)) this.#tellOverwrite(db, key);
  }

  #tellOverwrite(db: number, key: string): void {
    for (const event of this.#overwrite) this.#publish(db, key, event, []);
    this.#overwrite = [];
  }

  #publish(db: number, key: string, event: string, fields: readonly string[]): void {
    const classes = this.#classes;
    if (db === PROGRAMS_INDEX || this.#isForeign(db, key)) return;
    const kind = OTHER_CLASSES.get(event) ?? this.#rule.kind;
    if (!classes.includes(kind)) return;
    if (classes.includes('K')) {
      this.#outbox.add({
        kind: 'channel',
        channel: `__keyspace@${db}__:${key}`,
        text: event,
        isNotification: true,
      });
    }
    if (classes.includes('E')) {
      this.#outbox.add({
        kind: 'channel',
        channel: `__keyevent@${db}__:${event}`,
        text: key,
        isNotification: true,
      });
    }
    if (kind === 'h' && fields.length > 0)
      publishSubkeys(this.#outbox, classes, { db, key, event, fields });
  }
}
