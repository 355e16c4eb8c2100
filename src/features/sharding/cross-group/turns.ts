/** Elements for each attempt that runs at a time, since other nodes want some too; and the most attempts. */
const ELEMENTS_PER_ATTEMPT = 4;
const MAX_ATTEMPTS = 64;

export interface Contender {
  /** Another client's batch is popping for it, so it keeps its place and gets no turn. */
  readonly isInBatch: boolean;
  /** It cannot wait any longer. It begins out of turn, unless a batch is running that may take it. */
  readonly isOverdue: boolean;
  /** Clients with the same key can share a batch. */
  readonly batchKey: string;
  /** Begins its turn, which {@link Turns.end} must follow. */
  attempt(): void;
}

class Line<Client> {
  readonly waiting: Set<Client> = new Set();
  /** These are among the waiting clients. */
  readonly overdue: Set<Client> = new Set();
  /** The one client that may run a batch for the others, by batch key. */
  readonly batchers: Map<string, Client> = new Map();
  running = 0;
  limit = 1;
}

/**
 * Lets this node's clients that pop from the same keys try one by one while those are nearly empty. Otherwise
 * all would take locks for one element, and keep its producers waiting.
 */
export class Turns<Client extends Contender> {
  readonly #lines: Map<string, Line<Client>> = new Map();

  /** A client that is already waiting keeps its place. */
  take(keys: string, client: Client): void {
    const line = this.#lines.get(keys) ?? new Line();
    this.#lines.set(keys, line);
    line.waiting.add(client);
    if (client.isOverdue) line.overdue.add(client);
    this.#advance(keys, line);
  }

  /** The clients for which nothing is under way, in order. */
  waiting(keys: string): Client[] {
    return [...(this.#lines.get(keys)?.waiting ?? [])].filter(({ isInBatch }) => !isInBatch);
  }

  /** Takes the client out of the line, and returns true, unless something is under way for it. */
  cancel(keys: string, client: Client): boolean {
    const line = this.#lines.get(keys);
    if (client.isInBatch || line?.waiting.delete(client) !== true) return false;
    line.overdue.delete(client);
    this.#dropIfIdle(keys, line);
    return true;
  }

  /** The client has become overdue. */
  hurry(keys: string, client: Client): void {
    if (this.#lines.get(keys)?.waiting.has(client) === true) this.take(keys, client);
  }

  running(keys: string): number {
    return this.#lines.get(keys)?.running ?? 0;
  }

  /** Whether more attempts are running than so many elements justify. */
  isCrowded(keys: string, backlog: number): boolean {
    return this.running(keys) > limitFor(backlog);
  }

  /** Returns whether the client may run batches for the rest of its turn. */
  claimBatch(keys: string, client: Client): boolean {
    const { batchers } = this.#lines.get(keys) as Line<Client>;
    if (!batchers.has(client.batchKey)) batchers.set(client.batchKey, client);
    return batchers.get(client.batchKey) === client;
  }

  /** Lets the next overdue client begin. */
  releaseBatch(keys: string, client: Client): void {
    const line = this.#lines.get(keys);
    if (line === undefined) return;
    if (line.batchers.get(client.batchKey) === client) line.batchers.delete(client.batchKey);
    this.#advance(keys, line);
  }

  /** `backlog`: the elements that the attempt has seen. */
  end(keys: string, client: Client, backlog: number): void {
    const line = this.#lines.get(keys) as Line<Client>;
    line.running--;
    line.limit = limitFor(backlog);
    this.releaseBatch(keys, client);
  }

  #advance(keys: string, line: Line<Client>): void {
    for (const client of line.waiting) {
      if (line.running >= line.limit) break;
      this.#begin(line, client);
    }
    for (const client of line.overdue) this.#begin(line, client);
    this.#dropIfIdle(keys, line);
  }

  #begin(line: Line<Client>, client: Client): void {
    if (client.isInBatch || (client.isOverdue && line.batchers.has(client.batchKey))) return;
    line.waiting.delete(client);
    line.overdue.delete(client);
    line.running++;
    client.attempt();
  }

  #dropIfIdle(keys: string, line: Line<Client>): void {
    if (line.running + line.waiting.size === 0 && this.#lines.get(keys) === line)
      this.#lines.delete(keys);
  }
}

function limitFor(backlog: number): number {
  return Math.max(1, Math.min(Math.floor(backlog / ELEMENTS_PER_ATTEMPT), MAX_ATTEMPTS));
}
