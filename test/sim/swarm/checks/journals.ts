/**
 * Judges pipelines that append tokens to strings, and read those strings. A counter cannot tell a write that
 * has run twice from one whose outcome is unknown, nor the order of writes to two keys. The tokens can.
 */
import type { Result } from '../connection.ts';

type Outcome = Pick<Result, 'kind' | 'value' | 'error' | 'start' | 'end' | 'hidesOutages'>;

export interface Write {
  /** Tokens count up, so their numbers give the order in which they were sent. */
  readonly token: number;
  readonly key: string;
  readonly pipeline: Pipeline;
  /** Another key that it changes, which may be in another group. */
  readonly beside?: string;
  /** A later write of its pipeline that took effect first. */
  ranAfter?: number;
  result?: Outcome;
}

/** A `GET` or an `MGET`. */
export interface Read {
  readonly keys: readonly string[];
  result?: Outcome;
}

export interface Pipeline {
  readonly commands: (Write | Read)[];
  /** The highest of its tokens that has taken effect. */
  applied: number;
  /** The value of `Keys.losses` when it was sent. */
  readonly losses: number;
}

export const isWrite = (command: Write | Read): command is Write => 'token' in command;

function tokensIn(value: unknown): number[] {
  return (String(value ?? '').match(/\d+(?=;)/g) ?? []).map(Number);
}

export class Journals {
  readonly pipelines: Pipeline[] = [];
  /** By token. */
  readonly writes: Map<number, Write> = new Map();
  /** The value of `Keys.losses` at the end, if a whole group has lost its data. */
  losses = 0;

  /** Notes that a log entry has run this write. */
  ran(token: number): void {
    const write = this.writes.get(token);
    const { pipeline } = write;
    if (token < pipeline.applied) write.ranAfter = pipeline.applied;
    pipeline.applied = Math.max(pipeline.applied, token);
  }

  /** What is wrong with the last value of a key. */
  *faultsOf(key: string, value: unknown): Iterable<string> {
    const found = new Set<number>();
    let length = 0;
    for (const token of tokensIn(value)) {
      if (found.has(token)) yield `write ${token} to ${key} has run twice`;
      found.add(token);
      length += `${token};`.length;
      const reply = this.writes.get(token).result.value;
      if (this.losses === 0 && typeof reply === 'number' && reply !== length)
        yield `write ${token} to ${key} got the length ${reply}, but has made it ${length}`;
    }
    for (const write of this.#writesTo(key)) {
      const { token, ranAfter, result } = write;
      const { kind, error, hidesOutages } = result;
      const name = `write ${token} to ${key}`;
      // The main port goes on behind a TIMEOUT, whose write may still be applied (docs/clients.md).
      if (ranAfter !== undefined && (error === '' || hidesOutages))
        yield `${name} has run after write ${ranAfter} of its pipeline`;
      if (this.#mustLast(write) && !found.has(token)) yield `${name} was acknowledged, and is lost`;
      if (kind === 'refused' && found.has(token)) yield `${name} has run, although it got ${error}`;
    }
  }

  /**
   * What is wrong with the reads of a key. A read has every acknowledged write that came before it, or
   * before a write that its pipeline has seen. It has no later write of its own pipeline.
   */
  *faultsOfReads(key: string): Iterable<string> {
    const writes = this.#writesTo(key).filter((write) => this.#mustLast(write));
    for (const pipeline of this.pipelines) {
      // For each pipeline, the highest of its tokens that this one has seen or sent.
      const known = new Map<Pipeline, number>();
      const learn = (write: Write): unknown =>
        known.set(write.pipeline, Math.max(write.token, known.get(write.pipeline) ?? 0));
      for (const command of pipeline.commands) {
        if (isWrite(command)) learn(command);
        if (isWrite(command) || command.result.error !== '') continue;
        const { keys, result } = command;
        const sent = known.get(pipeline) ?? 0;
        const values = [result.value].flat().map(tokensIn);
        for (const token of values.flat()) learn(this.writes.get(token));
        if (!keys.includes(key)) continue;
        const seen = new Set(values[keys.indexOf(key)]);
        const name = `the read of ${keys.join(' and ')} at ${result.start.toFixed(0)} ms`;
        for (const { token, pipeline: own, result: answer } of writes) {
          const isDue = answer.end < result.start || token <= known.get(own);
          if (own === pipeline && token > sent) {
            if (seen.has(token)) yield `${name} has write ${token}, which follows it`;
          } else if (isDue && !seen.has(token)) yield `${name} lacks write ${token} to ${key}`;
        }
      }
    }
  }

  /**
   * Whether a write is acknowledged, and safe. A pipeline with several keys may run as one transaction, and
   * the loss of its deciding group can leave that half done (docs/one-keyspace.md).
   */
  #mustLast({ key, pipeline, result }: Write): boolean {
    const hasOtherKeys = pipeline.commands.some((one) =>
      (isWrite(one) ? [one.key, one.beside ?? key] : one.keys).some((other) => other !== key),
    );
    return result.error === '' && !(hasOtherKeys && pipeline.losses < this.losses);
  }

  #writesTo(key: string): Write[] {
    return [...this.writes.values()].filter((write) => write.key === key);
  }
}
