import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import type { CallOptions, GroupClient } from '../../client/group-client.ts';
import type { Reply } from '../../resp/reply.ts';
import {
  type Answer,
  checkedAnswer,
  malformedAnswer,
  type Question,
} from '../../server/status/questions.ts';
import type { Sample } from '../../status/samples.ts';
import type { GroupReports } from '../../status/types.ts';
import type { HttpHost } from './host.ts';

/** Milliseconds to wait for a group: the first time, when there is no connection yet, and later. */
const FIRST_WAIT_MS = 2000;
const WAIT_MS = 400;
/** Reports of this age in ms are asked for again; older ones no longer count. */
const REFRESH_MS = 500;
const MAX_AGE_MS = 3000;
const CALL: CallOptions = { timeout: 2000, isIdempotent: true };
const IDLE_MS = 60_000;

const NO_LEADER = 'it has no leader, or cannot be reached';

interface Contact {
  /** Not that of `groups.calls`: slot moves must not wait behind these calls. */
  readonly client: GroupClient;
  /** Nor must reports wait behind long series. */
  readonly seriesClient: GroupClient;
  readonly waiting: Set<() => void>;
  /** What the last call has brought, or why it has failed. */
  last: { readonly at: number; readonly result: GroupReports | string } | null;
  usedAt: number;
}

/** Asks the leaders of the other groups how their groups are, while somebody is looking. */
export class OtherGroups {
  readonly #server: HttpHost;
  readonly #contacts: Map<string, Contact> = new Map();

  constructor(server: HttpHost) {
    this.#server = server;
    const closeUsedBefore = (time: number): void => {
      for (const [id, { client, seriesClient, usedAt }] of this.#contacts) {
        if (usedAt >= time) continue;
        this.#contacts.delete(id);
        client.close();
        seriesClient.close();
      }
    };
    server.events.tick.add(() => closeUsedBefore(server.now() - IDLE_MS));
    server.events.closing.add(() => closeUsedBefore(Number.POSITIVE_INFINITY));
  }

  /** `done` gets the group's reports, or why there are none. */
  ask(id: string, done: (result: GroupReports | string) => void): void {
    const server = this.#server;
    const contact = this.#contactOf(id);
    const { client, waiting, last, usedAt } = contact;
    const now = server.now();
    contact.usedAt = now;
    if (last !== null && now - last.at < REFRESH_MS) {
      done(last.result);
      return;
    }
    const finish = (): void => {
      timer.cancel();
      waiting.delete(finish);
      const { at = Number.NEGATIVE_INFINITY, result = NO_LEADER } = contact.last ?? {};
      done(server.now() - at > MAX_AGE_MS ? NO_LEADER : result);
    };
    // An old report would call a group unreachable that is only slow this once.
    const hasLapsed = now - usedAt > MAX_AGE_MS / 2;
    const timer = server.world.timers.after(hasLapsed ? FIRST_WAIT_MS : WAIT_MS, finish);
    waiting.add(finish);
    if (client.isIdle) this.#call(id, contact);
  }

  /** `done` gets the group's figures over time, or why there are none. */
  samples(
    id: string,
    parameters: Question['parameters'],
    done: (result: Sample[] | string) => void,
  ): void {
    const { interval = '1sec', from = '0', to = `${Number.MAX_SAFE_INTEGER}` } = parameters;
    const contact = this.#contactOf(id);
    contact.usedAt = Math.max(contact.usedAt, this.#server.now() - MAX_AGE_MS);
    const words = ['RAFT.SLOTS', 'SERIES', id, interval, from, to];
    contact.seriesClient.call(words, CALL, (reply) => done(read<Sample[]>(reply, 'group-stats')));
  }

  #contactOf(id: string): Contact {
    const server = this.#server;
    const open = (): GroupClient => server.groups.calls.client(id);
    const contact = this.#contacts.get(id) ?? {
      client: open(),
      seriesClient: open(),
      waiting: new Set(),
      last: null,
      usedAt: Number.NEGATIVE_INFINITY,
    };
    this.#contacts.set(id, contact);
    return contact;
  }

  #call(id: string, contact: Contact): void {
    contact.client.call(['RAFT.SLOTS', 'REPORTS', id], CALL, (reply) => {
      const result = read<GroupReports>(reply, 'group');
      contact.last = { at: this.#server.now(), result };
      for (const finish of contact.waiting) finish();
    });
  }
}

function read<T>(reply: Reply, kind: string): T | string {
  // Not `isError`: the server's class is another copy.
  if (typeof reply === 'object' && reply !== null && 'kind' in reply && reply.kind === 'error') {
    return reply.text.replace(/^TIMEOUT .*/, NO_LEADER);
  }
  const sent = readPeerJson<Answer>('answer', Buffer.from(`${reply}`, 'latin1').toString('utf8'));
  const answer = sent instanceof Malformed ? malformedAnswer(sent) : checkedAnswer(kind, sent);
  return answer.status === 200 ? (answer.value as T) : answer.error;
}
