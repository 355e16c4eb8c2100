import { addressText } from '../../../base/address.ts';
import { FIRST_LEVEL } from '../../../base/feature-level.ts';
import { NO_TERM, type NodeId, type Term } from '../../../base/ids.ts';
import type { HostPort } from '../../../commands/local.ts';
import { electableMembers, type Member } from '../../../raft/configuration.ts';
import type { Replica } from '../../../replica/replica.ts';
import { type ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import type { Shared } from '../../../server/node/shared.ts';
import { nodeName } from '../../../slots/state.ts';
import { callByName, type HostReport, surveyHosts } from './host-survey.ts';
import {
  canDoWithout,
  type Directory,
  type NamedServer,
  nextStep,
  ON_FOLLOWER,
  type Situation,
  type Step,
  serversOf,
} from './placement-rules.ts';

/** In ms: how long a witness must seem misplaced before it moves, as the directory may lag. */
const MOVE_DELAY = 5000;
/**
 * The same if its host only does not lead. A move copies the dataset, and leaders change in every
 * rolling restart.
 */
const FOLLOWER_DELAY = 60_000;
/** In ms: how long it must be silent before its host is asked again, and before it is given up. */
const REVIVE_DELAY = 3000;
const SILENCE_LIMIT = 30_000;
/** In ms: between two requests to hosts, and for the answer to a join, which may take an election. */
const RETRY_INTERVAL = 1000;
const JOIN_TIMEOUT = 10_000;
/** In ms: between two surveys of zones, and for how long the failures of hosts count. */
const SURVEY_INTERVAL = 15_000;
const FAILURE_MEMORY = 600_000;

/** The leader's care for its group's hosted witness: does what {@link nextStep} says, at the right pace. */
export class Placement {
  readonly #server: Shared;
  readonly #directory: () => Directory | null;
  #term: Term = NO_TERM;
  /** By address, in this term. */
  readonly #failures: Map<string, number> = new Map();
  /** The step that is due, and since when. */
  #due = { name: '', since: 0 };
  /** By address, from the last survey. */
  #reports: Map<string, HostReport | ErrorReply> = new Map();
  #surveyAt = 0;
  #forgiveAt = 0;
  /** Until then an operator waits, so a move does not. */
  #hurriesUntil = 0;
  #askAt = 0;
  #isAsking = false;

  constructor(server: Shared, directory: () => Directory | null) {
    this.#server = server;
    this.#directory = directory;
    server.events.memberTick.add((replica) => this.#look(replica));
  }

  #look(replica: Replica): void {
    const { raft } = replica;
    if (!replica.servesReads || replica.keyspace.level === FIRST_LEVEL) return;
    // The witness may have the only copy of lost writes, and its removal would end the alarm.
    if (replica.rollback.forked.size > 0) return;
    if (raft.term !== this.#term) {
      this.#term = raft.term;
      this.#forgiveAt = 0;
      this.#due = { name: '', since: 0 };
    }
    if (replica.now >= this.#forgiveAt) this.#failures.clear();
    if (raft.configurationIndex > replica.applied || replica.space.isStuck) return;
    const situation = this.#situation(replica);
    const step = nextStep(situation);
    const name = `${step.kind} ${'witness' in step ? step.witness.id : ''}`;
    if (name !== this.#due.name) this.#due = { name, since: replica.now };
    if (!this.#isAsking) this.#take(replica, situation, step);
  }

  #situation({ raft, membership }: Replica): Situation {
    return {
      configuration: raft.configuration,
      directory: this.#directory(),
      answers: (id) => membership.answers(id),
      failures: (at) => this.#failures.get(addressText(at)) ?? 0,
      zone: (at) =>
        addressText(at) === addressText(this.#server.address())
          ? this.#server.settings.availabilityZone
          : this.#report(at)?.zone,
    };
  }

  #report(at: HostPort): HostReport | undefined {
    const report = this.#reports.get(addressText(at));
    return isError(report) ? undefined : report;
  }

  /**
   * RAFT.SLOTS WITNESS: tells what remains to be done, or null. With `hurries`, that is done
   * without delay.
   */
  review(replica: Replica, hurries: boolean, done: (pending: string | null) => void): void {
    if (hurries) {
      if (replica.now >= this.#hurriesUntil) this.#failures.clear();
      this.#hurriesUntil = replica.now + MOVE_DELAY;
    }
    this.#survey(replica, () => {
      const step = nextStep(this.#situation(replica));
      if (step.kind === 'none') done(null);
      else if (step.kind === 'place') done('needs a witness');
      else {
        const why = step.kind === 'revive' ? 'it does not answer' : step.why;
        done(`gives up its witness at ${addressText(step.witness)}: ${why}`);
      }
    });
  }

  #take(replica: Replica, situation: Situation, step: Step): void {
    if (step.kind === 'none') {
      this.#watchZones(replica);
      return;
    }
    const waited = replica.now - this.#due.since;
    const mayAsk = replica.now >= this.#askAt;
    const hurries = replica.now < this.#hurriesUntil;
    if (step.kind === 'place') {
      if (mayAsk) this.#place(replica);
      return;
    }
    const { witness } = step;
    const { configuration } = situation;
    const answers = (id: NodeId): boolean => replica.membership.acceptsEntries(id);
    const mayDrop = canDoWithout({ configuration, answers }, witness);
    if (step.kind === 'move') {
      const isDue = hurries || waited >= (step.why === ON_FOLLOWER ? FOLLOWER_DELAY : MOVE_DELAY);
      if (mayDrop && mayAsk && isDue) this.#place(replica);
      else this.#watchZones(replica);
    } else if (step.kind === 'drop') {
      if (mayDrop) this.#drop(replica, witness, step.why);
    } else if (step.kind === 'abandon') {
      if (waited < MOVE_DELAY) return;
      this.#noteFailure(witness);
      this.#drop(replica, witness, step.why);
    } else if (mayDrop && waited >= (hurries ? MOVE_DELAY : SILENCE_LIMIT)) {
      this.#noteFailure(witness);
      this.#drop(replica, witness, `it has not answered for ${Math.floor(waited / 1000)} seconds`);
    } else if (mayAsk && waited >= REVIVE_DELAY) this.#askToHost(replica, step.host, () => {});
  }

  #drop({ membership }: Replica, witness: Member, why: string): void {
    if (membership.remove(witness.id, () => {}) !== null) return;
    this.#server.logger.notice(`Removing the witness at ${addressText(witness)}: ${why}`);
  }

  /** Zones are not in the slot map, and CONFIG SET changes them. */
  #watchZones(replica: Replica): void {
    if (this.#server.settings.availabilityZone === '' || replica.now < this.#surveyAt) return;
    if (replica.raft.configuration.members.some(({ isHosted }) => isHosted))
      this.#survey(replica, () => {});
  }

  #survey({ raft, self, now }: Replica, done: () => void): void {
    const directory = this.#directory() ?? { self: '', groups: [] };
    const members = electableMembers(raft.configuration)
      .filter(({ id }) => id !== self)
      .map(({ id, host, port }) => ({ name: nodeName(directory.self, id), host, port }));
    const others = serversOf(directory).filter(({ down }) => down === undefined);
    this.#surveyAt = now + SURVEY_INTERVAL;
    surveyHosts(this.#server, others.length === 0 ? [] : [...members, ...others], (reports) => {
      this.#reports = new Map([...reports].map(([host, report]) => [addressText(host), report]));
      done();
    });
  }

  /** Surveys the servers, and then asks the best that answers to host a witness. */
  #place(replica: Replica): void {
    const { logger } = this.#server;
    const failed = (host: HostPort, why: string): void => {
      if (this.#noteFailure(host) === 1)
        logger.notice(`${addressText(host)} cannot host a witness: ${why}`);
    };
    this.#isAsking = true;
    this.#survey(replica, () => {
      this.#rest();
      const step = nextStep(this.#situation(replica));
      if (!('hosts' in step) || !replica.servesReads) return;
      for (const host of step.hosts) {
        const report = this.#reports.get(addressText(host));
        if (isError(report)) failed(host, report.text);
      }
      const load = (host: HostPort): number => this.#report(host)?.witnesses ?? 0;
      const [best] = step.hosts
        .filter((host) => this.#report(host) !== undefined)
        .sort((a, b) => a.rank - b.rank || load(a) - load(b));
      if (best === undefined) return;
      if (step.kind === 'move')
        logger.notice(`Moving the witness at ${addressText(step.witness)}: ${step.why}`);
      this.#askToHost(replica, best, (reply) => {
        if (isError(reply)) failed(best, reply.text);
        else logger.notice(`The witness of this group is hosted by ${addressText(best)}`);
      });
    });
  }

  #askToHost(replica: Replica, host: NamedServer, done: (reply: Reply) => void): void {
    const others = electableMembers(replica.raft.configuration).filter(
      ({ id }) => id !== replica.self,
    );
    const addresses = [this.#server.address(), ...others].map(addressText);
    this.#isAsking = true;
    const command = ['RAFT.NODE', 'HOST', replica.clusterId, ...addresses];
    callByName(this.#server, host, { command, timeout: JOIN_TIMEOUT }, (reply) => {
      this.#rest();
      done(reply);
    });
  }

  #rest(): void {
    this.#isAsking = false;
    this.#askAt = this.#server.now() + RETRY_INTERVAL;
  }

  /** Returns how often this host has failed. */
  #noteFailure(host: HostPort): number {
    const count = (this.#failures.get(addressText(host)) ?? 0) + 1;
    this.#failures.set(addressText(host), count);
    this.#forgiveAt = this.#server.now() + FAILURE_MEMORY;
    return count;
  }
}
