import { ErrorReply, MapReply, type Reply, VerbatimReply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import type { ContainerCommand, LocalCommand } from '../command.ts';
import { helpCommand } from '../help.ts';
import { delayAdvice, delayGraph, longTurnReport } from './latency-report.ts';

const FROM_ALL: readonly string[] = [
  'nondeterministic_output',
  'request_policy:all_nodes',
  'response_policy:special',
];

type Facts = Pick<LocalCommand, 'name' | 'arity' | 'summary' | 'syntax' | 'run'> &
  Partial<Pick<LocalCommand, 'since' | 'tips'>>;

function subcommand(facts: Facts): LocalCommand {
  return {
    since: '2.8.13',
    tips: FROM_ALL,
    ...facts,
    kind: 'local',
    flags: ['admin', 'noscript', 'loading', 'stale'],
    group: 'server',
    complexity: 'O(N) for N delays or commands',
  };
}

const histogram: LocalCommand = subcommand({
  name: 'latency|histogram',
  arity: -2,
  since: '7.0.0',
  summary: 'Returns cumulative latency histograms of commands, in microseconds.',
  syntax: '[command [command ...]]',
  run({ node, table }, args) {
    const times = node.observer.times();
    const rows: [Reply, Reply][] = [];
    // Nodes append entries of their own at any time. Those are listed only if they are asked for.
    const all = [...times.keys()].filter((name) => !name.startsWith('raft.') || table.get(name));
    for (const name of args.count > 2 ? namesOf(readStrings(args, 2)) : all) {
      const found = times.get(name);
      if (found === undefined) continue;
      const distribution = new MapReply(found.distribution);
      const facts = new MapReply([
        ['calls', found.calls],
        ['histogram_usec', distribution],
      ]);
      rows.push([name, facts]);
    }
    return new MapReply(rows);

    /** A container stands for its sub-commands. */
    function namesOf(given: readonly string[]): string[] {
      return given.flatMap((word) => {
        const command = table.get(word.toLowerCase());
        if (command?.kind !== 'container') return word.toLowerCase();
        return command.subcommands.map(({ name }) => name);
      });
    }
  },
});

const SUBCOMMANDS: readonly LocalCommand[] = [
  subcommand({
    name: 'latency|doctor',
    arity: 2,
    summary: 'Explains the latency events of this node.',
    syntax: '',
    run({ node }) {
      const { byKind, threshold } = node.observer.delays;
      const turns = longTurnReport(node.observer.longTurns.sinceReset, node.wallClock());
      return new VerbatimReply('txt', `${turns}\n\n${delayAdvice(byKind, threshold)}`);
    },
  }),
  subcommand({
    name: 'latency|graph',
    arity: 3,
    summary: 'Draws the latency samples of an event.',
    syntax: 'event',
    run({ node }, args) {
      const name = args.string(2);
      const kind = node.observer.delays.byKind.get(name);
      if (kind === undefined) {
        return new ErrorReply(`ERR No samples available for event '${name}'`);
      }
      const now = Math.floor(node.wallClock() / 1000);
      return new VerbatimReply('txt', delayGraph(name, kind, now));
    },
  }),
  histogram,
  subcommand({
    name: 'latency|history',
    arity: 3,
    summary: 'Returns the time and milliseconds of each sample of an event.',
    syntax: 'event',
    run({ node }, args) {
      const kind = node.observer.delays.byKind.get(args.string(2));
      return (kind?.delays ?? []).map(({ time, milliseconds }) => [time, milliseconds]);
    },
  }),
  subcommand({
    name: 'latency|latest',
    arity: 2,
    summary: 'Returns the latest and the highest latency of each event.',
    syntax: '',
    run: ({ node }) =>
      [...node.observer.delays.byKind].map(([name, { delays, longest }]) => {
        const latest = delays.at(-1);
        return [name, latest?.time ?? 0, latest?.milliseconds ?? 0, longest];
      }),
  }),
  subcommand({
    name: 'latency|reset',
    arity: -2,
    summary: 'Clears the given latency events, or all, and returns their number.',
    syntax: '[event [event ...]]',
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    run({ node }, args) {
      const names = readStrings(args, 2);
      const causes = node.observer.longTurns.sinceReset;
      for (const cause of causes.keys())
        if (names.length === 0 || names.includes(cause)) causes.delete(cause);
      return node.observer.delays.clear(names);
    },
  }),
];

export const latency: ContainerCommand = {
  kind: 'container',
  name: 'latency',
  arity: -2,
  flags: [],
  group: 'server',
  since: '2.8.13',
  summary: 'Commands of the latency monitor.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [
    ...SUBCOMMANDS,
    helpCommand('latency', { group: 'server', since: '2.8.13' }, SUBCOMMANDS),
  ],
};
