import type { Outbox } from '../../keyspace/outbox.ts';

/** The letters of `notify-keyspace-events` for the channels that name the fields of a hash. */
export const SUBKEY_CHANNELS = 'STIV';

/** The outbox would drop a longer list anyway, and a string cannot be much longer. */
const MAX_LIST_CHARS: number = 96 * 1024 ** 2;

export interface SubkeyEvent {
  readonly db: number;
  readonly key: string;
  readonly event: string;
  readonly fields: readonly string[];
}

const counted = (name: string): string => `${name.length}:${name}`;

/** Publishes an event with its fields on those of the four channels that `classes` has. */
export function publishSubkeys(outbox: Outbox, classes: string, subkeys: SubkeyEvent): void {
  const { db, key, event, fields } = subkeys;
  if (fields.reduce((sum, { length }) => sum + length, key.length) > MAX_LIST_CHARS) {
    outbox.overflowed();
    return;
  }
  const publish = (kind: string, name: string, text: string): void =>
    outbox.add({
      kind: 'channel',
      channel: `__subkey${kind}@${db}__:${name}`,
      text,
      isNotification: true,
    });
  const list = fields.map(counted).join(',');
  if (classes.includes('S')) publish('space', key, `${event}|${list}`);
  if (classes.includes('T')) publish('event', event, `${counted(key)}|${list}`);
  // A line break separates key and field there, so a key that has one is left out.
  if (classes.includes('I') && !key.includes('\n'))
    for (const field of fields) publish('spaceitem', `${key}\n${field}`, event);
  if (classes.includes('V')) publish('spaceevent', `${event}|${key}`, list);
}
