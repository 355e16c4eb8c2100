import type { Words } from '../connection.ts';

/** The commands with which one data type serves as a queue. */
export interface QueueKind {
  /** It must have run before the first pop. */
  create?(key: string): Words;
  push(key: string, job: string): Words;
  /** The ways to wait for a job. With 0 ms they have no timeout. */
  pops(key: string, milliseconds: number, worker: string): Words[];
  /** Finds the job in the reply to a pop. */
  jobIn(reply: unknown): string;
  /** Reads the jobs that nobody has taken. */
  left(key: string, read: (...words: Words) => Promise<unknown[]>): Promise<unknown[]>;
}

const lastIn = (reply: unknown): string => String([reply].flat(Number.POSITIVE_INFINITY).at(-1));

export const LIST: QueueKind = {
  push: (key, job) => ['RPUSH', key, job],
  pops: (key, milliseconds) => [
    ['BLPOP', key, `${milliseconds / 1000}`],
    ['BLMOVE', key, `${key}:working`, 'LEFT', 'RIGHT', `${milliseconds / 1000}`],
  ],
  jobIn: lastIn,
  left: (key, read) => read('LRANGE', key, '0', '-1'),
};

export const SORTED_SET: QueueKind = {
  push: (key, job) => ['ZADD', key, '0', job],
  pops: (key, milliseconds) => [['BZPOPMIN', key, `${milliseconds / 1000}`]],
  jobIn: ([, member]) => member,
  left: (key, read) => read('ZRANGE', key, '0', '-1'),
};

export const STREAM: QueueKind = {
  create: (key) => ['XGROUP', 'CREATE', key, 'workers', '0', 'MKSTREAM'],
  push: (key, job) => ['XADD', key, '*', 'job', job],
  pops: (key, milliseconds, worker) => [
    `XREADGROUP GROUP workers ${worker} COUNT 1 BLOCK ${milliseconds} STREAMS ${key} >`.split(' '),
  ],
  jobIn: lastIn,
  async left(key, read) {
    const pending = await read('XPENDING', key, 'workers', '-', '+', '100000');
    const taken = new Set(pending.map(([id]) => id));
    return (await read('XRANGE', key, '-', '+')).filter(([id]) => !taken.has(id)).map(lastIn);
  },
};
