import { LOGIN_HELP, LOGIN_OPTIONS } from '../login.ts';
import { type Options, readOptions } from '../options.ts';
import { type AdminCommand, UsageError } from '../tools.ts';
import { balance, create, keep, remove, unshard, type Wishes } from './actions.ts';
import { leave } from './leave.ts';
import { Nodes, readAddresses } from './nodes.ts';
import { repair } from './repair.ts';
import { readRuleChange } from './rules.ts';
import { showStatus } from './status.ts';
import { failedJoins, survey } from './survey.ts';

const MAX_COPIES = 9;

const HELP = `balsa-admin cluster create HOST:PORT... [--copies N] [--dry-run]
balsa-admin cluster status HOST:PORT [--json]
balsa-admin cluster balance HOST:PORT [NEW-HOST:PORT...] [--copies N] [--dry-run]
                            [--keep-prefix PREFIX]... [--keep-db N]... [--keep-zone ZONE]
balsa-admin cluster keep HOST:PORT [--prefix PREFIX]... [--db N]... [--slot N] [--zone ZONE]
                         [--gather] [--dry-run]
balsa-admin cluster unkeep HOST:PORT [--prefix PREFIX]... [--db N]... [--gather] [--dry-run]
balsa-admin cluster repair HOST:PORT... [--copies N] [--dry-run]
balsa-admin cluster remove HOST:PORT GROUP [--dry-run]
balsa-admin cluster leave HOST:PORT MEMBER-HOST:PORT... [--dry-run]
balsa-admin cluster unshard HOST:PORT [--dry-run]

  create    forms groups from empty servers and shares the slots among them. Groups that exist
            among the servers, such as restored ones, are linked and filled up
  status    shows groups, slots, keys, rules, running moves and problems, and of each member its role,
            version, memory, lag and readiness
  balance   forms more groups from the empty servers given, then evens out slots and leaders.
            An empty server at the address of a member replaces that member. It suggests
            placement rules, and adds those given before any slot moves
  keep      adds placement rules: all keys with PREFIX, or of database N, count as one slot
  unkeep    drops such rules. Both are refused if an existing key would change its group
  repair    finds members that have moved to the addresses given, puts the empty servers given in
            the places of members that are wiped or down, and spreads members and witnesses over
            hosts and zones. It moves no slots
  remove    moves the slots of GROUP to the others, and removes its members. GROUP is the
            beginning of its id, or the address of a member
  leave     removes the members named, one at a time, if those that stay are a majority. A group
            that loses all its members is removed as above
  unshard   makes the last group an ordinary cluster again, whose commands may have keys of
            several slots

Members of a group are put on different hosts, and in different zones (availability-zone).
Clients are served throughout. After an interruption, run the same command again;
for leave, omit the members that have left.

  --copies N            members of a group; default: 3, and for balance and repair that of the largest group
  --slot N              the slot of all rules given; default: one for each, by its name
  --zone ZONE           keep the rules given in a group with this raft.leader-zone; '' ends that
  --gather              if keys are in the way, move all slots to one group first; then even out the slots
  --dry-run             show the plan and change nothing
  --json                print one JSON object
${LOGIN_HELP}

status exits with 1 if it finds a problem, and repair if one remains.
`;

interface Action {
  readonly values: readonly string[];
  readonly flags: readonly string[];
  readonly lists?: readonly string[];
  run(nodes: Nodes, options: Options): Promise<number>;
}

const ACTIONS: Readonly<Record<string, Action>> = {
  create: {
    values: ['copies'],
    flags: ['dry-run'],
    run: (nodes, options) => create(nodes, readAddresses(options.words), wishesOf(options)),
  },
  status: {
    values: [],
    flags: ['json'],
    async run(nodes, { words, values }) {
      const cluster = await survey(nodes, seedOf(words, 1));
      return showStatus(
        nodes.tools,
        cluster,
        values.has('json'),
        await failedJoins(nodes, cluster),
      );
    },
  },
  balance: {
    values: ['copies', 'keep-zone'],
    flags: ['dry-run'],
    lists: ['keep-prefix', 'keep-db'],
    run: (nodes, options) =>
      balance(
        nodes,
        readAddresses(options.words),
        wishesOf(options),
        readRuleChange(options, 'add', 'keep-'),
      ),
  },
  keep: ruleAction('add'),
  unkeep: ruleAction('drop'),
  repair: {
    values: ['copies'],
    flags: ['dry-run'],
    run: (nodes, options) => repair(nodes, readAddresses(options.words), wishesOf(options)),
  },
  remove: {
    values: [],
    flags: ['dry-run'],
    run(nodes, options) {
      const seed = seedOf(options.words, 2);
      const group = options.words[1] ?? '';
      if (group === '') throw new UsageError('missing GROUP');
      return remove(nodes, [seed, group], wishesOf(options));
    },
  },
  leave: {
    values: [],
    flags: ['dry-run'],
    run(nodes, options) {
      if (options.words.length === 1) throw new UsageError('missing MEMBER-HOST:PORT');
      return leave(nodes, readAddresses(options.words), wishesOf(options));
    },
  },
  unshard: {
    values: [],
    flags: ['dry-run'],
    run: (nodes, options) => unshard(nodes, seedOf(options.words, 1), wishesOf(options)),
  },
};

function ruleAction(action: 'add' | 'drop'): Action {
  return {
    values: action === 'add' ? ['slot', 'zone'] : [],
    flags: ['dry-run', 'gather'],
    lists: ['prefix', 'db'],
    run(nodes, options) {
      const seed = seedOf(options.words, 1);
      const change = readRuleChange(options, action);
      if (change.scopes.length === 0) throw new UsageError('missing --prefix PREFIX or --db N');
      return keep(nodes, seed, change, {
        ...wishesOf(options),
        gathers: options.values.has('gather'),
      });
    },
  };
}

/** The address that comes first of at most `count` words. */
function seedOf(words: readonly string[], count: number): string {
  if (words.length > count) throw new UsageError(`unexpected argument '${words[count]}'`);
  return readAddresses(words.slice(0, 1))[0] ?? '';
}

function wishesOf({ values }: Options): Wishes {
  const text = values.get('copies');
  const copies = text === undefined ? undefined : Number(text);
  if (copies !== undefined && !(Number.isInteger(copies) && copies >= 1 && copies <= MAX_COPIES))
    throw new UsageError(`--copies takes a number from 1 to ${MAX_COPIES}, not '${text}'`);
  return { copies, isDryRun: values.has('dry-run') };
}

export const clusterCommand: AdminCommand = {
  name: 'cluster',
  help: HELP,
  run: async ([name = '', ...args], tools) => {
    const action = Object.hasOwn(ACTIONS, name) ? ACTIONS[name] : undefined;
    if (action === undefined)
      throw new UsageError(
        'expected create, status, balance, keep, unkeep, repair, remove, leave or unshard',
      );
    const options = readOptions(args, {
      values: [...action.values, ...LOGIN_OPTIONS],
      flags: [...action.flags, 'tls'],
      lists: action.lists ?? [],
    });
    const nodes = new Nodes(tools, options);
    try {
      return await action.run(nodes, options);
    } finally {
      nodes.close();
    }
  },
};
