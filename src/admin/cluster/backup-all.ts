import { messageOf } from '../../base/message-of.ts';
import { heldBy, type SlotState } from '../../slots/state.ts';
import { countText } from '../sizes.ts';
import { AdminError, type AdminTools, DONE, folderOf } from '../tools.ts';
import { GROUP_FILE, groupFile, groupFiles, misfit } from './backup-set.ts';
import { findLeader, resurvey, working } from './leaders.ts';
import type { Nodes } from './nodes.ts';
import { type Cluster, slotFacts, survey } from './survey.ts';

const MAX_ATTEMPTS = 10;
/** A pause of the moves ends by itself, in case this tool dies. In ms: its length, and between renewals. */
const PAUSE_MS = 10_000;
const RENEW_MS = 3000;

/** Saves one node to a file. It calls `begun` when the snapshot is taken, and resolves to its exit status. */
export type SaveNode = (
  tools: AdminTools,
  job: { readonly from: string; readonly path: string; begun(): Promise<void> },
) => Promise<number>;

/**
 * Saves all groups into a directory. Their snapshots are taken at about the same time while moves pause. What
 * makes them fit is not the pause but a check of the slot maps; if it fails, all are taken again.
 */
export async function backUpAll(
  nodes: Nodes,
  { from, path, force }: { readonly from: string; readonly path: string; readonly force: boolean },
  save: SaveNode,
): Promise<number> {
  const { tools } = nodes;
  const partial = `${path}.partial`;
  if (tools.world.files.exists(path)) {
    if (!force) throw new AdminError(`${path} already exists; --force overwrites it`);
    requireOnlyBackups(tools, path);
  }
  let cluster = await working(nodes, await survey(nodes, from));
  for (let attempt = 1; ; attempt++) {
    const lines: string[] = [];
    const quiet = {
      ...tools,
      out: (line: string) => lines.push(line.replace(partial, () => path)),
    };
    empty(tools, partial);
    tools.world.files.makeDirectory(partial);
    const why = await takeAll(nodes, cluster, (i, from, begun) =>
      save(quiet, { from, path: groupFile(partial, i), begun }),
    ).catch(messageOfRefusal);
    if (why === null) {
      publish(tools, partial, path);
      for (const line of lines.sort()) tools.out(line);
      tools.out(`${path}: ${countText(cluster.groups.length, 'group')}, all slots`);
      return DONE;
    }
    empty(tools, partial);
    if (attempt === MAX_ATTEMPTS || /cannot be written|cannot make a backup|NOPERM/.test(why))
      throw new AdminError(why);
    tools.error(`balsa-admin: note: starting over: ${why}`);
    await nodes.pause(attempt * 100);
    cluster = await working(nodes, await resurvey(nodes, cluster));
  }
}

function messageOfRefusal(error: unknown): string {
  if (error instanceof AdminError) return messageOf(error);
  throw error;
}

/** Decides whether a snapshot has a slot's keys. Epochs only rise, so no old value comes back. */
function holdings(state: SlotState | null): string {
  return JSON.stringify(state && [heldBy(state, state.self), state.departure]);
}

/** Resolves to why the snapshots do not fit, or null. */
async function takeAll(
  nodes: Nodes,
  cluster: Cluster,
  save: (index: number, from: string, begun: () => Promise<void>) => Promise<number>,
): Promise<string | null> {
  const leaders = await Promise.all(cluster.groups.map((group) => findLeader(nodes, group)));
  const stateOf = async (address: string): Promise<SlotState | null> =>
    (await slotFacts(nodes, address)).state;
  const resume = await pauseMoves(nodes, cluster.isSharded ? leaders : []);
  const after: Map<string, SlotState | null> = new Map();
  try {
    const before = await untilStill(nodes, () => Promise.all(leaders.map(stateOf)));
    const results = await Promise.allSettled(
      leaders.map((from, i) =>
        save(i, from, async () => {
          after.set(from, await stateOf(from));
          if (after.size === leaders.length) await resume();
        }),
      ),
    );
    for (const [i, result] of results.entries()) {
      const from = leaders[i] ?? '';
      if (result.status === 'rejected') throw result.reason;
      if (result.value !== DONE) return `${from} has lost its leader`;
      if (holdings(before[i] ?? null) !== holdings(after.get(from) ?? null))
        return `slots of ${from} moved during its snapshot`;
    }
    return misfit([...after.values()]);
  } finally {
    await resume();
  }
}

/** The slot maps, once the batches that were under way are through, or the time for that is over. */
async function untilStill(
  nodes: Nodes,
  look: () => Promise<(SlotState | null)[]>,
): Promise<(SlotState | null)[]> {
  const end = nodes.now + PAUSE_MS;
  for (;;) {
    const states = await look();
    const isMoving = states.some(
      (one) => one !== null && (one.departure ?? one.arrivals[0]) !== undefined,
    );
    if (!isMoving || nodes.now >= end) return states;
    await nodes.pause();
  }
}

/** Resolves to what ends the pause. A node that refuses it only makes a second attempt more likely. */
async function pauseMoves(nodes: Nodes, leaders: readonly string[]): Promise<() => Promise<void>> {
  const { timers } = nodes.tools.world;
  const tell = async (milliseconds: number): Promise<void> => {
    const words = ['RAFT.SLOTS', 'PAUSE', `${milliseconds}`];
    await Promise.allSettled(leaders.map((address) => nodes.call(address, words)));
  };
  const renew = (): void => {
    timer = timers.after(RENEW_MS, renew);
    void tell(PAUSE_MS);
  };
  let timer = timers.after(RENEW_MS, renew);
  let ending: Promise<void> | undefined;
  await tell(PAUSE_MS);
  return () => {
    timer.cancel();
    ending ??= tell(0);
    return ending;
  };
}

function requireOnlyBackups(tools: AdminTools, directory: string): readonly string[] {
  const names = groupFiles(tools, directory) === null ? null : tools.look.list(directory);
  if (names?.every((name) => GROUP_FILE.test(name.replace(/\.partial$/, ''))) === true)
    return names;
  throw new AdminError(`${directory} is not a backup of all groups, so it is not overwritten`);
}

function empty(tools: AdminTools, directory: string): void {
  const { files } = tools.world;
  if (!files.exists(directory)) return;
  for (const name of requireOnlyBackups(tools, directory)) files.remove(`${directory}/${name}`);
  tools.removeDirectory(directory);
}

/** At every moment, `path` or `path.old` is a whole backup if one was there. */
function publish(tools: AdminTools, partial: string, path: string): void {
  const { files } = tools.world;
  const old = `${path}.old`;
  const replaces = files.exists(path);
  if (replaces) {
    empty(tools, old);
    files.rename(path, old);
  }
  files.rename(partial, path);
  files.syncDirectory(folderOf(path));
  if (replaces) empty(tools, old);
}
