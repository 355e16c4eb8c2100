import { messageOf } from '../../base/message-of.ts';
import { NO_BACKUP_TEXT, UNWRITABLE_TEXT } from '../../base/protocol-texts.ts';
import type { SetPart } from '../../replica/snapshot/store/meta.ts';
import type { SlotState } from '../../slots/state.ts';
import { randomDigits } from '../../world/random-digits.ts';
import { Unrestorable } from '../backup-proof.ts';
import { countText } from '../sizes.ts';
import { AdminError, type AdminTools, DONE, folderOf } from '../tools.ts';
import { GROUP_FILE, groupFile, groupFiles, misfit } from './backup-set.ts';
import { findLeader, resurvey, working } from './leaders.ts';
import type { Nodes } from './nodes.ts';
import { atStandstill } from './standstill.ts';
import { type Cluster, survey } from './survey.ts';

const MAX_ATTEMPTS = 10;

/** Saves one node to a file. It calls `begun` when the snapshot is taken, and resolves to its exit status. */
export type SaveNode = (
  tools: AdminTools,
  job: {
    readonly from: string;
    readonly path: string;
    readonly set: SetPart;
    begun(index: number): Promise<void>;
    loaded(map: SlotState | null): void;
  },
) => Promise<number>;

/** Saves all groups into a directory. If their snapshots do not fit together, all are taken again. */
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
    const maps: (SlotState | null)[] = [];
    const set = { id: newSetId(tools), groups: cluster.groups.map(({ id }) => id) };
    let isFinal = attempt === MAX_ATTEMPTS;
    const why = await takeAll(nodes, cluster, (i, from, begun) =>
      save(quiet, {
        from,
        path: groupFile(partial, i),
        set: { ...set, index: i },
        begun,
        loaded: (map) => maps.push(map),
      }),
    ).then(
      (problem) => problem ?? misfit(maps),
      (error: unknown) => {
        isFinal ||= error instanceof Unrestorable;
        return messageOfRefusal(error);
      },
    );
    if (why === null) {
      publish(tools, partial, path);
      for (const line of lines.sort()) tools.out(line);
      tools.out(
        `${path}: ${countText(cluster.groups.length, 'group')}, all slots, backup set ${set.id}`,
      );
      return DONE;
    }
    empty(tools, partial);
    if (isFinal || [UNWRITABLE_TEXT, NO_BACKUP_TEXT, 'NOPERM'].some((text) => why.includes(text)))
      throw new AdminError(why);
    tools.error(`balsa-admin: note: starting over: ${why}`);
    await nodes.pause(attempt * 100);
    cluster = await working(nodes, await resurvey(nodes, cluster));
  }
}

/** The time tells an operator which backup is meant. */
function newSetId({ world }: AdminTools): string {
  const time = new Date(world.clock.wall()).toISOString().replace(/[-:]|\.\d+/g, '');
  return `${time}-${randomDigits(world.random, 1)}`;
}

function messageOfRefusal(error: unknown): string {
  if (error instanceof AdminError) return messageOf(error);
  throw error;
}

/** Resolves to why the snapshots do not fit, or null. */
async function takeAll(
  nodes: Nodes,
  cluster: Cluster,
  save: (index: number, from: string, begun: (entry: number) => Promise<void>) => Promise<number>,
): Promise<string | null> {
  const leaders = await Promise.all(cluster.groups.map((group) => findLeader(nodes, group)));
  const taken = await atStandstill(nodes, { leaders, isSharded: cluster.isSharded }, (begun) =>
    Promise.allSettled(leaders.map((from, i) => save(i, from, (entry) => begun(from, entry)))),
  );
  for (const [i, result] of taken.result.entries()) {
    if (result.status === 'rejected') throw result.reason;
    if (result.value !== DONE) return `${leaders[i]} has lost its leader`;
  }
  return taken.misfit;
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
