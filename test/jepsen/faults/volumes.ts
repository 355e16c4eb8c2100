import { randomBytes } from 'node:crypto';
import { rmSync, statfsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Fields, infoOf, type Node } from '../systems/node.ts';
import { type Fault, namesOf } from './fault.ts';
import { hasSmallDisk } from './machines.ts';

/** What another program leaves free above the reserve. Live data takes the rest. */
const LEFT = 2_000_000;
const VALUE_BYTES = 100_000;
const POLL_MS = 20;
const LOW_WITHIN_MS = 20_000;

function storageOf(node: Node): Promise<Fields> {
  return infoOf(node, 'raft_log').catch((): Fields => ({}));
}

const foreignFile = ({ folder }: Node): string => path.join(folder, 'foreign');

async function shrink(node: Node): Promise<void> {
  const info = await storageOf(node);
  const kept = Number(info['raft_disk_reserve'] ?? 0) - Number(info['raft_disk_ballast'] ?? 0);
  const { bavail, bsize } = statfsSync(node.folder);
  writeFileSync(foreignFile(node), Buffer.alloc(Math.max(0, bavail * bsize - kept - LEFT)));
}

export const volumeFaults: readonly Fault[] = [
  {
    name: 'disk-reserve',
    about: 'data grows until the small disks are down to their reserve, and is then deleted',
    needs: 'small-disks',
    system: 'balsa',
    async begin({ nodes, leader }) {
      const small = nodes.filter((_, i) => hasSmallDisk(i));
      const call = async (...words: [string, ...string[]]): Promise<unknown> =>
        (await leader()).call(...words).catch(() => null);
      const end = async (): Promise<void> => {
        await call('DEL', 'filler');
        for (const node of small) rmSync(foreignFile(node), { force: true });
      };
      await Promise.allSettled(small.map(shrink));
      for (const until = performance.now() + LOW_WITHIN_MS; performance.now() < until; ) {
        const states = await Promise.all(small.map(storageOf));
        if (states.some((info) => info['raft_space_status'] === 'low'))
          return { detail: namesOf(small), end };
        await call('RPUSH', 'filler', randomBytes(VALUE_BYTES).toString('base64'));
        await sleep(POLL_MS);
      }
      await end();
      throw new Error(`${namesOf(small)} had space enough all the time`);
    },
  },
];
