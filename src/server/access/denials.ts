import { DoubleReply, MapReply, type Reply } from '../../resp/reply.ts';
import type { World } from '../../world/world.ts';
import { addressOf } from '../observe/address.ts';
import type { Session } from '../session/session.ts';

/** Ms within which the same refusal counts up instead of taking another line. */
const SAME_WITHIN = 60_000;

interface Refused {
  readonly reason: 'command' | 'key' | 'channel' | 'auth';
  readonly object: string;
  readonly context: 'toplevel' | 'multi' | 'lua';
  readonly session: Session;
  /** Whom somebody tried to log in as; absent: the user of the session. */
  readonly name?: string;
}

interface Line {
  readonly reason: string;
  readonly object: string;
  readonly context: string;
  readonly user: string;
  client: string;
  count: number;
  at: number;
  readonly id: number;
  /** Milliseconds since the Unix epoch. */
  readonly createdAt: number;
  updatedAt: number;
}

/** ACL LOG: what was refused on this node, the newest first. */
export class Denials {
  readonly #world: Pick<World, 'clock'>;
  readonly #settings: { readonly acllogMaxLen: number };
  #lines: Line[] = [];
  #nextId = 0;
  /** Since the process started, by reason. */
  readonly counts: Record<Refused['reason'], number> = { command: 0, key: 0, channel: 0, auth: 0 };

  constructor(world: Pick<World, 'clock'>, settings: { readonly acllogMaxLen: number }) {
    this.#settings = settings;
    this.#world = world;
  }

  note({ reason, object, context, session, name }: Refused): void {
    const user = name ?? session.user;
    const at = this.#world.clock.monotonic();
    const client = `id=${session.clientId} addr=${addressOf(session)} name=${session.name} user=${session.user}`;
    const same = this.#lines.find(
      (line) =>
        line.reason === reason &&
        line.object === object &&
        line.context === context &&
        line.user === user &&
        at - line.at < SAME_WITHIN,
    );
    const wall = Math.floor(this.#world.clock.wall());
    const times = { at, createdAt: wall, updatedAt: wall };
    const line = same ?? {
      id: this.#nextId++,
      reason,
      object,
      context,
      user,
      client,
      count: 0,
      ...times,
    };
    this.counts[reason]++;
    line.updatedAt = wall;
    line.count++;
    line.client = client;
    line.at = at;
    this.#lines = [line, ...this.#lines.filter((one) => one !== line)].slice(
      0,
      this.#settings.acllogMaxLen,
    );
  }

  clear(): void {
    this.#lines = [];
  }

  reply(count: number): Reply {
    const now = this.#world.clock.monotonic();
    return this.#lines.slice(0, Math.max(0, count)).map(
      (line) =>
        new MapReply([
          ['count', line.count],
          ['reason', line.reason],
          ['context', line.context],
          ['object', line.object],
          ['username', line.user],
          ['age-seconds', new DoubleReply((now - line.at) / 1000)],
          ['client-info', line.client],
          ['entry-id', line.id],
          ['timestamp-created', line.createdAt],
          ['timestamp-last-updated', line.updatedAt],
        ]),
    );
  }
}
