import { closeSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LaunchedProcess } from '../../../examples/support/launcher.ts';
import { type Fields, infoOf, type Node } from '../systems/node.ts';
import { type Fault, type Ground, namesOf, pick } from './fault.ts';

/** The file in which libfaketime finds a node's clock. */
export function clockFile(folder: string, name: string): string {
  return path.join(folder, `${name}.clock`);
}

/** For libfaketime: as the machine's. */
const TRUE_CLOCK = '+0';
/** How much faster a drifting clock runs. */
const DRIFT = 1.02;

/** Every other node has a clock that drifts, the others one that can leap: libfaketime cannot do both. */
function drifts(number: number): boolean {
  return number % 2 === 1;
}

/** Environment of the node with this number, from 0, so that its clock can be wrong. */
export function withClock(
  library: string,
  file: string,
  number: number,
): Readonly<Record<string, string>> {
  if (drifts(number)) return { LD_PRELOAD: library, FAKETIME: `+0 x${DRIFT}` };
  writeFileSync(file, TRUE_CLOCK);
  return {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
  };
}

function setClock({ folder }: Ground, name: string, clock: string): void {
  writeFileSync(clockFile(folder, name), clock);
}

/** For `disk-full`, every other node has a small disk. It is in memory, so `disk-slow` needs the others. */
export function hasSmallDisk(number: number): boolean {
  return number % 2 === 1;
}

const BLOCK: Buffer = Buffer.alloc(64 * 1024);

/** Fills what is left of the file system. */
function fill(file: string): void {
  const handle = openSync(file, 'a');
  try {
    for (;;) writeSync(handle, BLOCK);
  } catch {
    // It is full now.
  } finally {
    closeSync(handle);
  }
}

/** Ms. */
const REFILL = 50;
const RUNS_OUT_WITHIN = 10_000;

/** A write that uses up what nodes have reserved for their logs. */
const LARGE_WRITE = ['SET', 'large', 'x'.repeat(50_000)] as const;

/** Whether the node notices soon that its disk is full. */
async function runsOut(node: Node, leader: Node): Promise<boolean> {
  const deadline = performance.now() + RUNS_OUT_WITHIN;
  while (performance.now() < deadline) {
    const info = await infoOf(node, 'raft_log').catch((): Fields => ({}));
    if (info['raft_log_status'] === 'full' || info['raft_space_status'] === 'low') return true;
    await leader.call(...LARGE_WRITE).catch(() => null);
    await sleep(REFILL);
  }
  return false;
}

/** Processes that write and sync in the nodes' folder, for as long as this one lives. */
const BUSY_WRITERS = 3;
const BUSY =
  'while kill -0 $PPID; do dd if=/dev/zero of="$0" bs=1M count=32 conv=fsync 2>/dev/null; done';

export const machineFaults: readonly Fault[] = [
  {
    name: 'clock-step',
    about: 'the wall clock of a node leaps by up to a minute, forward or back',
    needs: 'clocks',
    async begin(ground) {
      const node = pick(
        ground.random,
        ground.nodes.filter((_, i) => !drifts(i)),
      );
      const seconds = (1 + ground.random.below(60)) * (ground.random.below(2) === 0 ? 1 : -1);
      setClock(ground, node.name, `${seconds < 0 ? '' : '+'}${seconds}`);
      return {
        detail: `${node.name} by ${seconds} s`,
        end: () => setClock(ground, node.name, TRUE_CLOCK),
      };
    },
  },
  {
    name: 'clock-drift',
    about: `the clock of every other node runs ${Math.round((DRIFT - 1) * 100)} % fast, from its start on`,
    needs: 'clocks',
    async begin({ nodes }) {
      return { detail: namesOf(nodes.filter((_, i) => drifts(i))), end: () => {} };
    },
  },
  {
    name: 'disk-full',
    about: 'the disk of a node is full',
    needs: 'small-disks',
    async begin({ random, nodes, leader }) {
      const node = pick(
        random,
        nodes.filter((_, i) => hasSmallDisk(i)),
      );
      const ballast = path.join(node.folder, 'ballast');
      // Again and again, because the node makes space when it cuts its log.
      const filling = setInterval(() => fill(ballast), REFILL);
      const end = (): void => {
        clearInterval(filling);
        rmSync(ballast, { force: true });
      };
      if (await runsOut(node, await leader())) return { detail: node.name, end };
      end();
      throw new Error(`${node.name} had space enough all the time`);
    },
  },
  {
    name: 'disk-slow',
    about: 'other programs keep the disk that nodes share busy',
    async begin({ folder }) {
      const writers = Array.from(
        { length: BUSY_WRITERS },
        (_, i) =>
          new LaunchedProcess(['sh', '-c', BUSY, path.join(folder, `busy${i}`)], {
            detached: true,
            killsGroup: true,
          }),
      );
      return {
        detail: '',
        end: async () => {
          await Promise.all(writers.map((writer) => writer.stop()));
          for (const i of writers.keys()) rmSync(path.join(folder, `busy${i}`), { force: true });
        },
      };
    },
  },
];
