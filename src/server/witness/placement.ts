import { addressText } from '../../base/address.ts';
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { NO_TERM, type Term } from '../../base/ids.ts';
import { Connection } from '../../client/connection.ts';
import type { HostPort } from '../../commands/local.ts';
import { dataMembers, type Member } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { peerSetup } from '../node/peer-setup.ts';
import type { Shared } from '../node/shared.ts';
import {
  canDoWithout,
  type Directory,
  type Host,
  type NamedServer,
  nextStep,
  type Situation,
  type Step,
} from './placement-rules.ts';

/** In ms: how long a witness must seem misplaced before it moves, as the directory may lag. */
const MOVE_DELAY = 5000;
/** In ms: how long it must be silent before its host is asked again, and before it is given up. */
const REVIVE_DELAY = 3000;
const SILENCE_LIMIT = 30_000;
/** In ms: between two requests to hosts, and for the answer to a join, which may take an election. */
const RETRY_INTERVAL = 1000;
const JOIN_TIMEOUT = 10_000;
/** In ms: for a server to say how many witnesses it hosts. */
const SURVEY_TIMEOUT = 1000;
/** Servers that are asked this at once. */
const MAX_SURVEYED = 16;

/** The leader's care for its group's hosted witness: does what {@link nextStep} says, at the right pace. */
export class Placement {
  readonly #server: Shared;
  readonly #directory: () => Directory | null;
  #term: Term = NO_TERM;
  /** By address, in this term. */
  readonly #failures: Map<string, number> = new Map();
  /** The step that is due, and since when. */
  #due = { name: '', since: 0 };
  #askAt = 0;
  #isAsking = false;

  constructor(server: Shared, directory: () => Directory | null) {
    this.#server = server;
    this.#directory = directory;
    server.events.memberTick.add((replica) => this.#look(replica));
  }

  #look(replica: Replica): void {
    const { raft, membership } = replica;
    if (!replica.servesReads || replica.keyspace.level === FIRST_LEVEL) return;
    if (raft.term !== this.#term) {
      this.#term = raft.term;
      this.#failures.clear();
      this.#due = { name: '', since: 0 };
    }
    if (raft.configurationIndex > replica.applied || replica.space.isStuck) return;
    const situation: Situation = {
      configuration: raft.configuration,
      directory: this.#directory(),
      answers: (id) => membership.answers(id),
      failures: (at) => this.#failures.get(addressText(at)) ?? 0,
    };
    const step = nextStep(situation);
    const name = `${step.kind} ${'witness' in step ? step.witness.id : ''}`;
    if (name !== this.#due.name) this.#due = { name, since: replica.now };
    if (!this.#isAsking) this.#take(replica, situation, step);
  }

  #take(replica: Replica, situation: Situation, step: Step): void {
    if (step.kind === 'none') return;
    const waited = replica.now - this.#due.since;
    const mayAsk = replica.now >= this.#askAt;
    if (step.kind === 'place') {
      if (mayAsk) this.#place(replica, step.hosts.slice(0, MAX_SURVEYED));
      return;
    }
    const { witness } = step;
    const mayDrop = canDoWithout(situation, witness);
    if (step.kind !== 'revive') {
      if (mayDrop && (step.kind === 'drop' || waited >= MOVE_DELAY))
        this.#drop(replica, witness, step.why);
    } else if (mayDrop && waited >= SILENCE_LIMIT) {
      this.#noteFailure(witness);
      this.#drop(replica, witness, `it has not answered for ${SILENCE_LIMIT / 1000} seconds`);
    } else if (mayAsk && waited >= REVIVE_DELAY) this.#askToHost(replica, step.host, () => {});
  }

  #drop({ membership }: Replica, witness: Member, why: string): void {
    if (membership.remove(witness.id, () => {}) !== null) return;
    this.#server.logger.notice(`Removing the witness at ${addressText(witness)}: ${why}`);
  }

  /** Asks the servers how many witnesses they have, and then the best that answers to host one more. */
  #place(replica: Replica, hosts: readonly Host[]): void {
    const { logger } = this.#server;
    const loads: Map<Host, number> = new Map();
    let open = hosts.length;
    const failed = (host: Host, why: string): void => {
      if (this.#noteFailure(host) === 1)
        logger.notice(`${addressText(host)} cannot host a witness: ${why}`);
    };
    const choose = (): void => {
      this.#rest();
      const load = (host: Host): number => loads.get(host) ?? 0;
      const [best] = hosts
        .filter((host) => loads.has(host))
        .sort((a, b) => a.rank - b.rank || load(a) - load(b));
      if (best === undefined || !replica.servesReads) return;
      this.#askToHost(replica, best, (reply) => {
        if (isError(reply)) failed(best, reply.text);
        else logger.notice(`The witness of this group is hosted by ${addressText(best)}`);
      });
    };
    this.#isAsking = true;
    for (const host of hosts) {
      this.#send(host, ['INFO', 'raft_witness'], SURVEY_TIMEOUT, (reply) => {
        const count = isError(reply)
          ? undefined
          : /raft_hosted_witnesses:(\d+)/.exec(String(reply))?.[1];
        if (count !== undefined) loads.set(host, Number(count));
        else failed(host, isError(reply) ? reply.text : 'it is too old');
        if (--open === 0) choose();
      });
    }
  }

  #askToHost(replica: Replica, host: NamedServer, done: (reply: Reply) => void): void {
    const others = dataMembers(replica.raft.configuration).filter(({ id }) => id !== replica.self);
    const addresses = [this.#server.address(), ...others].map(addressText);
    this.#isAsking = true;
    this.#send(
      host,
      ['RAFT.NODE', 'HOST', replica.clusterId, ...addresses],
      JOIN_TIMEOUT,
      (reply) => {
        this.#rest();
        done(reply);
      },
    );
  }

  #rest(): void {
    this.#isAsking = false;
    this.#askAt = this.#server.now() + RETRY_INTERVAL;
  }

  /** Returns how often this host has failed. */
  #noteFailure(host: HostPort): number {
    const count = (this.#failures.get(addressText(host)) ?? 0) + 1;
    this.#failures.set(addressText(host), count);
    return count;
  }

  /**
   * Sends the command only if the server has the expected name: a host gets all of this group's data.
   * Calls `done` once: with the reply, or with why there is none as an error.
   */
  #send(
    to: NamedServer,
    command: readonly string[],
    timeout: number,
    done: (reply: Reply) => void,
  ): void {
    const connection = new Connection(peerSetup(this.#server, timeout), to);
    const end = (reply: Reply): void => {
      connection.close();
      done(reply);
    };
    connection.send(['CLUSTER', 'MYID'], (name) => {
      if (name === to.name) connection.send(command, end);
      else
        end(isError(name) ? name : new ErrorReply(`the server there is no longer node ${to.name}`));
    });
  }
}
