import { setTimeout as sleep } from 'node:timers/promises';
import type { Reply } from '../../../src/resp/reply.ts';
import type { Load } from '../../support/load.ts';
import type { Connection } from './plain-connection.ts';

const PAUSE_MS = 15;

interface Step {
  readonly increments: boolean;
  readonly value: number;
}

/** What a connection sends again and again. */
export interface Style {
  commands(key: string): string[][];
  /** For each value that the replies hold: whether it comes from an increment or a read. */
  readonly increments: readonly boolean[];
  values(replies: Reply[]): Reply[];
}

const TWICE = "return {redis.call('INCR', KEYS[1]), redis.call('INCR', KEYS[1])}";
const all = (replies: Reply[]): Reply[] => replies;
const last = (replies: Reply[]): Reply[] => replies.slice(-1).flat();

export const STYLES: readonly Style[] = [
  { commands: (key) => [['INCR', key]], increments: [true], values: all },
  { commands: (key) => [['GET', key]], increments: [false], values: all },
  {
    commands: (key) => ['INCR', 'INCR', 'GET', 'INCR', 'GET'].map((name) => [name, key]),
    increments: [true, true, false, true, false],
    values: all,
  },
  {
    commands: (key) => [['MULTI'], ['INCR', key], ['GET', key], ['INCR', key], ['EXEC']],
    increments: [true, false, true],
    values: last,
  },
  { commands: (key) => [['EVAL', TWICE, '1', key]], increments: [true, true], values: last },
];

/** One key that many connections increment and read. Replies must fit one order of all commands. */
export class Counter {
  readonly key: string;
  /** The replies to all increments. */
  readonly replies: number[] = [];
  /** Increments with an unknown outcome. */
  unknown = 0;
  /** Answered pipelines of each connection. */
  readonly answered: number[] = [];
  #highest = 0;

  constructor(key: string) {
    this.key = key;
  }

  add(load: Load, connection: Connection, style: Style): void {
    const place = this.answered.push(0) - 1;
    load.add(async () => {
      const floor = this.#highest;
      const replies = await connection.send(...style.commands(this.key));
      if (replies === null) this.unknown += style.increments.filter(Boolean).length;
      else {
        const values = style.values(replies).map(Number);
        const steps = style.increments.map((increments, i) => ({
          increments,
          value: values[i] ?? Number.NaN,
        }));
        this.#check(connection, floor, steps);
        this.answered[place] = (this.answered[place] ?? 0) + 1;
      }
      await sleep(PAUSE_MS);
    });
  }

  /** `floor`: the highest value that any connection had seen when the pipeline was sent. */
  #check(connection: Connection, floor: number, steps: readonly Step[]): void {
    let before = floor;
    for (const { increments, value } of steps) {
      if (increments) this.replies.push(value);
      const isInOrder = increments ? value > before : value >= before;
      if (!isInOrder)
        connection.complain(`${increments ? 'INCR' : 'GET'}: ${value} after ${before}`);
      before = value;
    }
    if (before > this.#highest) this.#highest = before;
  }
}
