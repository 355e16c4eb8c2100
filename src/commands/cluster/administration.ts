import { splitAddress } from '../../base/address.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, MapReply, OK, type Reply, SimpleString } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { countSlots, type SlotRange, within, without } from '../../slots/ranges.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { SYNTAX_ERROR, wrongArity } from '../errors.ts';
import { DEFERRED, type Deferred } from '../local.ts';
import { parseBounds, parsePairs, parseSlot } from '../slots/arguments.ts';
import type { ClusterAdmin, Migration, SlotAction } from '../slots/local-groups.ts';
import { slotIsBusy } from '../slots/slot-entry.ts';
import { clusterLayout } from './layout.ts';

const PENDING = new SimpleString('PENDING');
const ONLY_BY_MOVE = new ErrorReply(
  'ERR a slot leaves its group only by a move: see CLUSTER MIGRATESLOTS',
);
const BAD_ACTION = new ErrorReply(
  'ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP',
);
const ACTIONS: readonly SlotAction[] = ['IMPORTING', 'MIGRATING', 'NODE', 'STABLE'];

type Facts = Pick<
  LocalCommand,
  'arity' | 'summary' | 'syntax' | 'run' | 'runQueued' | 'tips' | 'level'
> & {
  readonly since?: string;
  readonly flags?: LocalCommand['flags'];
};

function subcommand(word: string, facts: Facts): LocalCommand {
  return {
    since: '3.0.0',
    flags: ['admin', 'stale', 'no_async_loading'],
    ...facts,
    kind: 'local',
    name: `cluster|${word}`,
    standsAlone: true,
    group: 'cluster',
    complexity: 'O(N) with N slots or nodes',
  };
}

/** Later commands of the connection wait for the answer. */
function later(
  context: LocalContext,
  act: (admin: ClusterAdmin, done: (reply: Reply) => void) => void,
): Deferred {
  act(context.node.groups.admin, context.deferAlone());
  return DEFERRED;
}

function addSlots(
  context: LocalContext,
  slots: readonly SlotRange[] | ErrorReply,
): Reply | Deferred {
  return isError(slots) ? slots : later(context, (admin, done) => admin.addSlots(slots, done));
}

function slotsIn(args: Args): SlotRange[] | ErrorReply {
  const [, , ...words] = args.strings();
  return parseBounds(words.map((slot) => [slot, slot]));
}

function assigned({ node }: LocalContext): readonly SlotRange[] {
  return node.groups.shownView()?.state.ranges ?? [{ first: 0, last: SLOTS - 1 }];
}

/** `redis-cli --cluster fix` assigns a free slot with DELSLOTS, ADDSLOTS and BUMPEPOCH in a transaction. */
function addSlotsQueued(context: LocalContext, args: Args): Reply {
  const slots = slotsIn(args);
  if (isError(slots)) return slots;
  const [busy] = within(slots, assigned(context));
  if (busy !== undefined) return slotIsBusy(busy.first);
  context.node.groups.admin.addSlotsLater(slots);
  return PENDING;
}

function delSlots(context: LocalContext, args: Args): Reply {
  const slots = slotsIn(args);
  if (isError(slots)) return slots;
  const [free] = without(slots, assigned(context));
  return free ? new ErrorReply(`ERR Slot ${free.first} is already unassigned`) : ONLY_BY_MOVE;
}

function bumpEpoch(context: LocalContext): Reply {
  const layout = clusterLayout(context);
  return isError(layout) ? layout : new SimpleString(`STILL ${layout.own.epoch}`);
}

function meet(context: LocalContext, args: Args): Reply | Deferred {
  if (args.count > 5) return wrongArity('cluster|meet');
  const text = `${args.string(2)}:${args.string(3)}`;
  const address = splitAddress(text);
  if (address === undefined || !/^\S+$/.test(address.host)) {
    return new ErrorReply(`ERR Invalid node address specified: ${text}`);
  }
  return later(context, (admin, done) => admin.meet(address, done));
}

function setSlot(context: LocalContext, args: Args): Reply | Deferred {
  const slot = parseSlot(args.string(2));
  if (isError(slot)) return slot;
  const action = ACTIONS.find((one) => args.is(3, one));
  const words = action === 'STABLE' ? 4 : 5;
  // Valkey's bound for reaching replicas; here the answer always follows a commit.
  const hasTimeout = args.count === words + 2 && args.is(words, 'TIMEOUT');
  if (action === undefined || (args.count !== words && !hasTimeout)) return BAD_ACTION;
  const node = action === 'STABLE' ? '' : args.string(4);
  return later(context, (admin, done) => admin.setSlot(slot, action, node, done));
}

function parseMigrations(words: readonly string[]): Migration[] | ErrorReply {
  const migrations: Migration[] = [];
  for (let at = 0; at < words.length; ) {
    const end = words.findIndex((word, i) => i > at && word.toUpperCase() === 'NODE');
    const node = words[end + 1];
    const bounds = words.slice(at + 1, end);
    const isWellFormed =
      words[at]?.toUpperCase() === 'SLOTSRANGE' && bounds.length > 0 && bounds.length % 2 === 0;
    if (end === -1 || node === undefined || !isWellFormed) return SYNTAX_ERROR;
    const slots = parsePairs(bounds);
    if (isError(slots)) return slots;
    migrations.push({ slots, node });
    at = end + 2;
  }
  return migrations;
}

function listMigrations({ node: { groups } }: LocalContext): Reply {
  const view = groups.shownView();
  const leaderOf = (group = ''): string => view?.group(group)?.nodes[0]?.name ?? '';
  return groups.moves.list().map(
    (move) =>
      new MapReply([
        ['name', move.name],
        ['operation', 'EXPORT'],
        ['slot_ranges', move.slots.map(({ first, last }) => `${first}-${last}`).join(' ')],
        ['target_node', leaderOf(move.target)],
        ['source_node', leaderOf(view?.state.self)],
        ['create_time', Math.floor(move.createdAt / 1000)],
        ['last_update_time', Math.floor(move.updatedAt / 1000)],
        ['state', move.state],
        ['message', move.message],
        ['slots', countSlots(move.slots)],
        ['moved_slots', move.movedSlots],
        ['moved_keys', move.movedKeys],
      ]),
  );
}

function withOption(args: Args, options: readonly string[]): boolean {
  return args.count === 2 || (args.count === 3 && options.some((option) => args.is(2, option)));
}

/** The sub-commands of CLUSTER that change who serves what. */
export const administration: readonly LocalCommand[] = [
  subcommand('addslots', {
    level: 2,
    arity: -3,
    summary: 'Gives this group slots that nobody holds. An empty server founds a group with them.',
    syntax: 'slot [slot ...]',
    run: (context, args) => addSlots(context, slotsIn(args)),
    runQueued: addSlotsQueued,
  }),
  subcommand('addslotsrange', {
    level: 2,
    arity: -4,
    since: '7.0.0',
    summary: 'Like ADDSLOTS, for ranges.',
    syntax: 'start-slot end-slot [start-slot end-slot ...]',
    run: (context, args) =>
      addSlots(
        context,
        args.count % 2 === 0
          ? parsePairs(args.strings().slice(2))
          : wrongArity('cluster|addslotsrange'),
      ),
  }),
  subcommand('bumpepoch', {
    level: 2,
    arity: 2,
    summary: 'Answers STILL and the epoch of this group: epochs rise only when slots move.',
    syntax: '',
    tips: ['nondeterministic_output'],
    run: bumpEpoch,
    runQueued: bumpEpoch,
  }),
  subcommand('cancelslotmigrations', {
    level: 2,
    arity: 2,
    since: '9.0.0',
    summary: 'Cancels the slot moves of this group. Slots that have moved stay where they are.',
    syntax: '',
    run: ({ node }) => node.groups.admin.cancelMigrations(),
  }),
  subcommand('delslots', {
    level: 2,
    arity: -3,
    summary: 'Always answers an error: a slot leaves its group only by a move.',
    syntax: 'slot [slot ...]',
    run: delSlots,
    runQueued: delSlots,
  }),
  subcommand('failover', {
    arity: -2,
    summary: 'Makes this follower the leader of its group. Every form needs a majority.',
    syntax: '[FORCE | TAKEOVER]',
    run: (context, args) =>
      withOption(args, ['FORCE', 'TAKEOVER'])
        ? later(context, (admin, done) => admin.failover(done))
        : SYNTAX_ERROR,
  }),
  subcommand('forget', {
    arity: 3,
    summary: 'Removes a member of this group, or forgets a group of one node without slots.',
    syntax: 'node-id',
    run: (context, args) => later(context, (admin, done) => admin.forget(args.string(2), done)),
  }),
  subcommand('getslotmigrations', {
    level: 2,
    arity: 2,
    since: '9.0.0',
    summary: 'Lists the running and recent slot moves of this leader.',
    syntax: '',
    run: listMigrations,
  }),
  subcommand('meet', {
    arity: -4,
    summary: 'Links this group, or this empty server, with the cluster of another node.',
    syntax: 'ip port [cluster-bus-port]',
    run: meet,
  }),
  subcommand('migrateslots', {
    level: 2,
    arity: -7,
    since: '9.0.0',
    summary: 'Starts to move slots to the group of another node.',
    syntax: 'SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id',
    run({ node }, args) {
      const migrations = parseMigrations(args.strings().slice(2));
      return isError(migrations) ? migrations : node.groups.admin.migrate(migrations);
    },
  }),
  subcommand('replicate', {
    arity: 3,
    summary:
      'Makes this server a member of the group of another node. A member leaves its own group.',
    syntax: 'node-id',
    run: (context, args) => later(context, (admin, done) => admin.replicate(args.string(2), done)),
  }),
  subcommand('reset', {
    arity: -2,
    flags: ['admin', 'stale', 'noscript'],
    summary: 'Leaves the cluster. A member archives its files, and goes on empty or stops.',
    syntax: '[HARD | SOFT]',
    run: (context, args) =>
      withOption(args, ['HARD', 'SOFT'])
        ? later(context, (admin, done) => admin.reset(done))
        : SYNTAX_ERROR,
  }),
  subcommand('saveconfig', {
    level: 2,
    arity: 2,
    summary: 'Answers OK: the slot map is on disk before any change is acknowledged.',
    syntax: '',
    run: () => OK,
  }),
  subcommand('set-config-epoch', {
    level: 2,
    arity: 3,
    summary: 'Answers OK: slots have epochs of their own, so groups need no distinct ones.',
    syntax: 'config-epoch',
    run: (_context, args) =>
      /^\d+$/.test(args.string(2))
        ? OK
        : new ErrorReply(`ERR Invalid config epoch specified: ${args.string(2)}`),
  }),
  subcommand('setslot', {
    level: 2,
    arity: -4,
    summary: 'Moves a slot. MIGRATING answers when the target serves the slot with all its keys.',
    syntax: 'slot <IMPORTING node-id | MIGRATING node-id | NODE node-id | STABLE>',
    run: setSlot,
  }),
];
