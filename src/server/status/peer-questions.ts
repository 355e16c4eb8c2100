import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { asNodeId } from '../../base/ids.ts';
import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import { fanOut } from '../../client/fan-out.ts';
import type { PeerLink } from '../../replica/links/peer-link.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Shared } from '../node/shared.ts';
import {
  type Answer,
  type Answerer,
  checkedAnswer,
  malformedAnswer,
  type Question,
  statusFrame,
  ZONE_QUESTION,
} from './questions.ts';

/** A link that nobody has used for so many ms is closed. */
const IDLE_MS = 60_000;
/** A node that leaves more bytes of questions unread is asked no more. */
const MAX_UNSENT_BYTES: number = 64 * 1024;

export const UNREACHABLE: Answer = { status: 503, error: 'That node is unreachable' };
export const SILENT: Answer = { status: 503, error: 'That node has not answered in time' };
export const WITNESS: Answer = { status: 409, error: 'That node is a witness, and has no dataset' };
const TOO_OLD: Answer = { status: 409, error: 'That node runs an older release' };

interface Line {
  readonly link: PeerLink;
  /** By id. A question is sent once, when the link is up. */
  readonly open: Map<number, { readonly frame: Buffer; finish(answer: Answer): void }>;
  usedAt: number;
}

/** Asks the members of this node's group, over links of their own that open on demand. */
export class PeerQuestions {
  readonly #server: Pick<Shared, 'world' | 'events' | 'node' | 'now'>;
  readonly #lines: Map<number, Line> = new Map();
  readonly #answer: Answerer;
  #nextId = 0;

  /** `answer`: for the questions to this node. */
  constructor(server: Pick<Shared, 'world' | 'events' | 'node' | 'now'>, answer: Answerer) {
    this.#answer = answer;
    this.#server = server;
    server.events.tick.add(() => {
      for (const [id, { usedAt }] of this.#lines) {
        const isUp = server.node.member?.peers.link(asNodeId(id))?.connected === true;
        if (!isUp || server.now() - usedAt > IDLE_MS) this.#close(id);
      }
    });
    server.events.closing.add(() => {
      for (const id of this.#lines.keys()) this.#close(id);
    });
  }

  /** This node's id; 0 without a cluster. */
  get self(): number {
    return this.#server.node.member?.self ?? 0;
  }

  /** This node first. */
  get members(): number[] {
    const all = this.#server.node.member?.raft.configuration.members ?? [];
    return [this.self, ...all.map(({ id }) => id).filter((id) => id !== this.self)];
  }

  /** `done` is called once; for another node, within `timeout` ms. */
  ask(id: number, question: Question, timeout: number, done: (answer: Answer) => void): void {
    const { node, world } = this.#server;
    if (id === this.self || node.member === null) {
      this.#answer(question, done);
      return;
    }
    const isRefused = question !== ZONE_QUESTION && node.member.raft.isWitness(asNodeId(id));
    const line = isRefused ? WITNESS : (this.#lines.get(id) ?? this.#open(node.member, id));
    if ('status' in line || line.link.buffered > MAX_UNSENT_BYTES) {
      done('status' in line ? line : SILENT);
      return;
    }
    const number = this.#nextId++;
    const timer = world.timers.after(timeout, () => finish(SILENT));
    const finish = (answer: Answer): void => {
      timer.cancel();
      line.open.delete(number);
      done(checkedAnswer(question.kind, answer));
    };
    const frame = statusFrame(number, question);
    line.usedAt = this.#server.now();
    line.open.set(number, { frame, finish });
    if (line.link.send([frame])) line.link.flush();
  }

  /** The answers of `ids`, by id and in their order. */
  askAll(
    ids: readonly number[],
    question: Question,
    timeout: number,
    done: (answers: ReadonlyMap<number, Answer>) => void,
  ): void {
    fanOut<number, Answer>(ids, (id, answer) => this.ask(id, question, timeout, answer), done);
  }

  #open(replica: Replica, id: number): Line | Answer {
    const known = replica.peers.link(asNodeId(id));
    if (known?.connected !== true) return UNREACHABLE;
    if (known.level === FIRST_LEVEL) return TOO_OLD;
    const open: Line['open'] = new Map();
    const nothing = (): void => {};
    const link = replica.peers.open({ id: known.id, ...known.address }, 'status', {
      up: (link) => {
        link.send([...open.values()].map(({ frame }) => frame));
        link.flush();
      },
      down: () => this.#close(id),
      frame: (_, { header }) => {
        const answered = readPeerJson<[number, Answer]>('answerFrame', header.toString('utf8'));
        // Nothing tells which question a malformed frame answers.
        if (answered instanceof Malformed)
          for (const { finish } of [...open.values()]) finish(malformedAnswer(answered));
        else open.get(answered[0])?.finish(answered[1]);
      },
      // The consensus link reports all of this.
      refusedAsRemoved: nothing,
      log: nothing,
      refused: nothing,
    });
    const line = { link, open, usedAt: this.#server.now() };
    this.#lines.set(id, line);
    return line;
  }

  #close(id: number): void {
    const line = this.#lines.get(id);
    this.#lines.delete(id);
    line?.link.close();
    for (const { finish } of line?.open.values() ?? []) finish(UNREACHABLE);
  }
}
