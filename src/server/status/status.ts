import { AssertionError } from '../../base/assert.ts';
import { messageOf } from '../../base/message-of.ts';
import { isSensitive } from '../../config/parameters.ts';
import { FrameReader } from '../../replica/links/frame.ts';
import { gatewayList } from '../../status/gateways.ts';
import { whyNotReady } from '../../status/readiness.ts';
import type { Counters, GroupReports, NodeStatus } from '../../status/types.ts';
import type { Socket } from '../../world/world.ts';
import { REDACTED } from '../observe/words.ts';
import type { Upgraded } from '../session/connection.ts';
import { Admission } from './admission.ts';
import { LeaderReturn } from './leader-return.ts';
import { PeerQuestions } from './peer-questions.ts';
import {
  type Answer,
  type Answerer,
  FRAME_STATUS,
  type Question,
  readQuestionFrame,
  statusFrame,
  ZONE_QUESTION,
} from './questions.ts';
import { diskSpace, forkAlarms, logStatus, raftStatus, snapshotStatus } from './raft-status.ts';
import { Readiness } from './readiness.ts';
import { feedOf, followedOf } from './role-status.ts';
import {
  clientsStatus,
  comparedSettings,
  counters,
  databasesStatus,
  memoryStatus,
  proxyStatus,
  serverStatus,
} from './server-status.ts';
import type { StatusSource } from './source.ts';
import { Timeline } from './timeline.ts';
import { WitnessZones } from './witness-zones.ts';

/** A peer that leaves more bytes of answers unread loses its link. */
const MAX_UNREAD_ANSWERS: number = 16 * 1024 * 1024;

/** This node's status, for its own views and for other nodes. */
export class Status {
  readonly #source: StatusSource;
  readonly #witnessZones: WitnessZones;
  readonly leaderReturn: LeaderReturn;
  readonly #admission: Admission;
  /** By the wall clock. */
  readonly startedAt: number;
  readonly timeline: Timeline;
  readonly readiness: Readiness;
  readonly peers: PeerQuestions;
  /** By kind of question. With `http-port` there are more. */
  readonly answerers: Map<string, Answerer>;

  constructor(source: StatusSource) {
    this.#source = source;
    this.startedAt = source.world.clock.wall();
    this.timeline = new Timeline(source);
    this.readiness = new Readiness(source);
    this.#admission = new Admission(source);
    this.peers = new PeerQuestions(source, (question, done) => this.answer(question, done));
    this.#witnessZones = new WitnessZones(source, this.peers);
    this.leaderReturn = new LeaderReturn(source, this.peers);
    // This keeps the reading of the disk's space current, however seldom it is asked for.
    source.events.tick.add(() => diskSpace(source));
    const tells = (read: (parameters: Question['parameters']) => unknown): Answerer => {
      return ({ parameters }, done) => done({ status: 200, value: read(parameters) });
    };
    this.answerers = new Map([
      ['node', tells(() => this.read())],
      ['group', tells((): GroupReports => ({ reports: [this.read()], hasAskedAll: false }))],
      ['events', tells(({ since }) => this.timeline.list(Number(since ?? 0)))],
      [ZONE_QUESTION.kind, tells(() => source.settings.availabilityZone)],
      ['commit', tells(() => source.node.member?.raft.commit ?? 0)],
    ]);
  }

  read(): NodeStatus {
    const source = this.#source;
    const { sharding, gateways } = source.services;
    const [raft, log, serving] = [raftStatus(source), logStatus(source), this.readiness.read()];
    return {
      time: source.world.clock.wall(),
      server: serverStatus(source),
      raft,
      log,
      snapshot: snapshotStatus(source),
      memory: memoryStatus(source),
      clients: clientsStatus(source),
      counters: this.counters(),
      proxy: proxyStatus(source),
      databases: databasesStatus(source),
      sharding: sharding?.status() ?? null,
      replication: followedOf(source),
      feed: feedOf(source),
      notReady: whyNotReady({ raft, log, serving })?.reason ?? null,
      alarms: [
        ...source.admin.bootstrap.guard.alarms,
        ...(sharding?.alarms ?? []),
        ...forkAlarms(source),
        ...source.copies.alarms,
        ...this.leaderReturn.alarms,
      ],
      serving,
      admission: this.#admission.read(),
      witnessZones: this.#witnessZones.read(),
      ...(this.leaderReturn.hasHandedOver && { hasHandedOver: true }),
      settings: comparedSettings(source),
      gateways: gatewayList(gateways?.list() ?? []),
    };
  }

  counters(): Counters {
    return counters(this.#source);
  }

  /** Names and values of all parameters, without passwords. */
  settings(): (readonly [string, string])[] {
    return this.#source.config
      .get(['*'])
      .map(([name, value]) => [name, value !== '' && isSensitive(name) ? REDACTED : value]);
  }

  answer(question: Question, done: (answer: Answer) => void): void {
    const answerer = this.answerers.get(question.kind);
    try {
      if (answerer !== undefined) answerer(question, done);
      else done({ status: 409, error: 'That node has no http-port, or runs an older release' });
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      this.#source.logger.warning(
        `A bug in the status of kind ${question.kind}: ${messageOf(error)}`,
      );
      done({ status: 500, error: 'Internal error, see the log of the node' });
    }
  }

  /** Takes over a link on which another node asks questions. A hosted witness tells only its zone. */
  accept(socket: Socket, isForThisNode: boolean): Upgraded {
    const reader = new FrameReader();
    const data = (chunk: Buffer): void => {
      reader.push(chunk);
      for (let frame = reader.next(); frame !== null; frame = reader.next()) {
        const asked =
          frame !== 'malformed' && frame.type === FRAME_STATUS && readQuestionFrame(frame.header);
        const isWelcome = asked && (isForThisNode || asked[1].kind === ZONE_QUESTION.kind);
        if (!isWelcome || socket.buffered > MAX_UNREAD_ANSWERS) {
          socket.destroy();
          return;
        }
        const [id, question] = asked;
        this.answer(question, (answer) => socket.write(statusFrame(id, answer)));
      }
    };
    return { data, drained: () => {}, closed: () => {} };
  }
}
