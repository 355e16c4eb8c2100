import { addressText } from '../base/address.ts';
import { encodeCommand } from '../resp/command-encoder.ts';
import { ErrorReply, isError, type Reply } from '../resp/reply.ts';
import type { Address, Timer, World } from '../world/world.ts';
import { Connection, type ConnectionSetup, type Done, type Words } from './connection.ts';
import { ConnectionError, isTransient, outcomeOf } from './errors.ts';
import { Locator } from './locator.ts';

const MAX_CALLS = 10_000;
/** In ms: before another node is tried, after a redirect, and between checks for a new leader. */
const RETRY_DELAY = 50;
const REDIRECT_DELAY = 2;
const CHECK_INTERVAL = 100;
/** A node gets a millisecond more to answer for each of so many bytes of a command. */
const BYTES_PER_MS = 2000;

const TOO_MANY = new ErrorReply('TRYAGAIN too many requests are waiting for another group');
const CLOSED = new ErrorReply('TIMEOUT the connection to the other group was closed');

/** Addresses are reused, so a node may have to say who it is before it gets any call. */
export interface IdentityCheck {
  readonly question: Words;
  /** Null accepts the node. An error counts as its refusal of the first call. */
  judge(reply: Reply, address: Address): ErrorReply | null;
}

export interface GroupClientSetup {
  readonly world: World;
  /** Asked for each connection, since settings change. */
  connection(): ConnectionSetup;
  /** The leader first, as far as it is known. */
  addresses(): readonly Address[];
  /** Asked for each connection too. */
  readonly identity?: () => IdentityCheck | undefined;
  /** In the place of {@link isTransient}, and of the usual milliseconds between two attempts. */
  readonly retries?: (error: ErrorReply) => boolean;
  readonly retryDelay?: number;
}

export interface CallOptions {
  /** Milliseconds after which it is no longer repeated, counted from the last answer to an earlier call. */
  readonly timeout: number;
  /** False: it is repeated only if it is sure not to have run. */
  readonly isIdempotent: boolean;
  /** Milliseconds for which a connected node may be silent, in the place of the connection's timeout. */
  readonly answerTimeout?: number | undefined;
}

interface Call extends CallOptions {
  readonly bytes: Buffer;
  readonly done: Done;
  readonly since: number;
}

/**
 * The retry loop: sends commands to the leader of a group, in order, and repeats them until a leader
 * answers. A call that runs out of time, or is in doubt and not idempotent, gets a TIMEOUT error.
 */
export class GroupClient {
  readonly #setup: GroupClientSetup;
  readonly #locator: Locator;
  #calls: Call[] = [];
  #connection: Connection | null = null;
  #address: Address = { host: '', port: 0 };
  /** All calls have been sent over the connection. */
  #isConnected = false;
  #answerTimeout = 0;
  #answeredAt: number = Number.NEGATIVE_INFINITY;
  #failure = 'no address is known';
  #timer: Timer | null = null;

  constructor(setup: GroupClientSetup) {
    this.#setup = setup;
    this.#locator = new Locator(setup.addresses);
  }

  get isIdle(): boolean {
    return this.#calls.length === 0;
  }

  get isConnected(): boolean {
    return this.#isConnected;
  }

  /** Of the node that was asked last. */
  get address(): Address {
    return this.#address;
  }

  /** The address and the error of the last attempt that has failed. */
  get failure(): string {
    return this.#failure;
  }

  get #now(): number {
    return this.#setup.world.clock.monotonic();
  }

  call(words: Words, options: CallOptions, done: Done): void {
    if (this.#calls.length >= MAX_CALLS) {
      done(TOO_MANY);
      return;
    }
    const call = { ...options, bytes: encodeCommand(words), done, since: this.#now };
    this.#calls.push(call);
    if (this.#isConnected) this.#send([call]);
    if (this.#timer === null) this.#check();
  }

  /** Fails the open calls. A later call connects again. */
  close(): void {
    this.#disconnect();
    this.#timer?.cancel();
    this.#timer = null;
    for (const { done } of this.#calls.splice(0)) done(CLOSED);
  }

  #schedule(delay: number): void {
    this.#timer?.cancel();
    this.#timer = this.#setup.world.timers.after(delay, () => {
      this.#timer = null;
      this.#check();
    });
  }

  #check(): void {
    if (this.isIdle) return;
    this.#schedule(CHECK_INTERVAL);
    if (this.#connection === null) {
      const now = this.#now;
      this.#giveUp(
        ({ since, timeout }) => Math.max(since, this.#answeredAt) + timeout <= now,
        `TIMEOUT no leader of the group has answered: ${this.#failure}`,
      );
      if (!this.isIdle && this.#connection === null) this.#connect();
    } else if (this.#locator.hasNews(this.#address))
      this.#retry(new ConnectionError('it no longer leads', this.#isConnected), REDIRECT_DELAY);
  }

  #giveUp(isLost: (call: Call, position: number) => boolean, text: string): void {
    const lost = this.#calls.filter(isLost);
    if (lost.length === 0) return;
    this.#calls = this.#calls.filter((call, i) => !isLost(call, i));
    for (const { done } of lost) done(new ErrorReply(text));
  }

  #connect(): void {
    const address = this.#locator.next();
    if (address === undefined) return;
    const setup = this.#setup.connection();
    const admit = (refusal: ErrorReply | null): void => {
      if (refusal !== null) this.#answered(refusal);
      else {
        this.#isConnected = true;
        this.#send(this.#calls);
      }
    };
    const connection: Connection = new Connection(setup, address, {
      ready: () => {
        const identity = this.#setup.identity?.();
        if (identity === undefined) admit(null);
        else
          connection.send(identity.question, (reply) => {
            if (connection === this.#connection) admit(identity.judge(reply, address));
          });
      },
      failed: (error) => this.#answered(error),
    });
    this.#connection = connection;
    this.#address = address;
    this.#answerTimeout = setup.timeout;
  }

  #send(calls: readonly Call[]): void {
    const connection = this.#connection;
    const answered: Done = (reply) => {
      if (connection === this.#connection) this.#answered(reply);
    };
    for (const { bytes, answerTimeout = this.#answerTimeout } of calls)
      connection?.queue(bytes, answered, answerTimeout + bytes.length / BYTES_PER_MS);
    connection?.flush();
  }

  /** The reply to the first call, or an error that has come ahead of it. */
  #answered(reply: Reply): void {
    const { retries = isTransient } = this.#setup;
    if (isError(reply) && (retries(reply) || this.#locator.doubts(reply, this.#address))) {
      this.#retry(reply, this.#locator.refused(reply) ? REDIRECT_DELAY : undefined);
      return;
    }
    this.#locator.answered();
    const first = this.#calls.shift();
    const isUsable = this.#isConnected && this.#connection?.isOpen === true;
    if (isUsable) this.#answeredAt = this.#now;
    else if (isError(reply)) this.#retry(reply);
    first?.done(reply);
  }

  #retry(error: ErrorReply, delay: number = this.#setup.retryDelay ?? RETRY_DELAY): void {
    const wereSent = this.#isConnected;
    this.#failure = `${addressText(this.#address)}: ${error.text}`;
    this.#disconnect();
    this.#schedule(delay);
    // The error is about the first call. Those behind it may have run.
    const isInDoubt = (position: number): boolean =>
      wereSent && (position > 0 || outcomeOf(error) === 'unknown');
    this.#giveUp(
      ({ isIdempotent }, position) => !isIdempotent && isInDoubt(position),
      `TIMEOUT no reply from ${this.#failure}`,
    );
  }

  #disconnect(): void {
    const connection = this.#connection;
    this.#connection = null;
    this.#isConnected = false;
    connection?.close();
  }
}
