import type { Prng } from '../../../src/base/prng.ts';
import { CommandTable } from '../../../src/commands/command-table.ts';
import { dataCommands } from '../../../src/commands/data-commands.ts';
import { localCommands } from '../../../src/commands/local-commands.ts';
import { randomSequence } from '../../conformance/sequence.ts';
import { Simulation } from '../machine/sim-world.ts';
import type { SimClient, Words } from '../sim-client.ts';
import type { SimCluster } from '../sim-cluster.ts';
import { CheckedCluster, type ExpectedErrors } from './checked-cluster.ts';
import { isIntendedFailure, SCRIPTS } from './family-scripts.ts';
import { stepClock } from './faults.ts';

const CLIENTS = 3;
const CLIENT_TIMEOUT = 8000;
/** Most commands that a client has under way. */
const WINDOW = 20;

const table = new CommandTable([...dataCommands, ...localCommands]);

export interface FamiliesResult {
  readonly problems: readonly string[];
  /** Commands answered, with any reply. */
  readonly answered: number;
  readonly expired: number;
  readonly expiredFields: number;
  /** The feature level at the end. */
  readonly level: number;
}

interface Life {
  answered: number;
  running: number;
}

/** A random sequence, with times to live so short that they expire while it runs. */
function sequence(random: Prng, steps: number): string[][] {
  const commands = randomSequence(random, { steps, has: (name) => table.get(name) !== undefined });
  return commands.flatMap((words) => {
    const [name = '', key = '', field = ''] = words;
    const milliseconds = String(1 + random.below(300));
    if (name === 'XADD' && random.chance(0.05)) {
      return [words, ['CONFIG', 'SET', 'stream-node-max-entries', String(random.below(9))]];
    }
    if (random.chance(0.03))
      return [words, ['EVAL', SCRIPTS[random.below(SCRIPTS.length)] ?? '', '0']];
    if (/^h(set|incrby|mset)/i.test(name) && random.chance(0.4)) {
      return [words, ['HPEXPIRE', key, milliseconds, 'FIELDS', '1', field]];
    }
    return random.chance(0.05) ? [words, ['PEXPIRE', key, milliseconds]] : [words];
  });
}

/** Random commands are often invalid on purpose. The scripts among them are not. */
export function isFromInvalidCommand(error: string, [name]: Words): boolean {
  if (name === 'EVAL' || /script/i.test(error)) return isIntendedFailure(error);
  if (/^ERR (internal|the command would)/.test(error)) return false;
  return /^(ERR|WRONGTYPE|NOGROUP|BUSYGROUP|BUSYKEY|INVALIDOBJ|EXECABORT) /.test(error);
}

/** Sends a long sequence of commands, several at a time. */
function work(cluster: SimCluster, client: SimClient, life: Life, words: readonly Words[]): void {
  let next = 0;
  let open = 0;
  life.running++;
  const go = (): void => {
    while (open < WINDOW && next < words.length) {
      open++;
      client.send(words[next++] ?? ['PING'], (outcome) => {
        if (outcome.kind === 'reply') life.answered++;
        open--;
        if (open === 0 && next >= words.length) {
          life.running--;
          client.close();
        } else if (open < WINDOW / 2) {
          cluster.simulation.after(cluster.simulation.random.below(20), go);
        }
      });
    }
  };
  go();
}

/** State that must be equal on all nodes that have applied the same entries. */
function states(cluster: SimCluster): string[] {
  return cluster.nodes.map(({ server }) => {
    const keyspace = server?.node.replica?.keyspace;
    const { digest, applied } = server?.admin.digest() ?? { digest: '', applied: 0 };
    const { entries } = keyspace?.streamLimits ?? {};
    const expired = `${keyspace?.expired} and ${keyspace?.expiredFields}`;
    return `${digest} at ${applied}, expired ${expired}, ${entries} entries in nodes of streams`;
  });
}

export interface FamiliesVariant {
  readonly steps?: number;
  /** What one client sends; default: random commands of all families. */
  readonly commands?: (random: Prng, steps: number) => readonly Words[];
  /** Errors besides those that every fault causes. */
  readonly expects?: ExpectedErrors;
  /** Called once the cluster is formed. */
  readonly begin?: (cluster: SimCluster) => void;
  readonly options?: (random: Prng) => readonly string[];
  /** Longest time that a crashed node is away, in ms. */
  readonly absence?: number;
}

/**
 * One run: random commands of all families on three nodes, with crashes, changes of leader and a
 * restart of all nodes; then all must hold the same.
 */
export function families(seed: number, variant: FamiliesVariant = {}): FamiliesResult {
  const { steps = 250, commands = sequence } = variant;
  const simulation = new Simulation({ seed });
  const { random } = simulation;
  const cluster = new CheckedCluster(simulation, 3, [
    ...['--raft.follower-proxy', 'yes'],
    ...(variant.options?.(random) ?? []),
  ]);
  cluster.expects = variant.expects ?? isFromInvalidCommand;
  const { problems } = cluster;
  const life: Life = { answered: 0, running: 0 };
  const compare = (when: string): void => {
    cluster.converge();
    const found = new Set(states(cluster));
    if (found.size !== 1) problems.push(`${when}, nodes differ: ${[...found].join('; ')}`);
  };
  cluster.form();
  variant.begin?.(cluster);
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < CLIENTS; i++) {
      const first = cluster.node(random.below(3)).address;
      const addresses = [first, ...cluster.nodes.map((node) => node.address)];
      work(cluster, cluster.client(addresses, CLIENT_TIMEOUT), life, commands(random, steps));
    }
    for (let i = random.below(3); i > 0; i--) stepClock(cluster);
    simulation.run(simulation.now + 20 + random.below(200));
    for (let i = random.below(3); i > 0; i--) stepClock(cluster);
    const victim = random.chance(0.5) ? cluster.leader() : cluster.node(random.below(3));
    if (random.chance(0.3)) {
      const client = cluster.client([(cluster.leader() ?? cluster.node(0)).address], 2000);
      client.send(['RAFT.TRANSFER_LEADER'], () => client.close());
    } else {
      victim?.crash(random.chance(0.5) ? 'power' : 'kill');
      simulation.run(simulation.now + random.below(variant.absence ?? 1500));
      victim?.restart();
    }
    cluster.until('the commands are answered', () => life.running === 0, 300_000);
    compare(`round ${round}`);
    if (random.chance(0.5)) continue;
    for (const node of cluster.nodes) node.crash('power');
    for (const node of cluster.nodes) node.restart();
    cluster.until('there is a leader again', () => cluster.leader() !== undefined);
    compare(`round ${round}, after all were restarted`);
  }
  const keyspace = cluster.node(0).server?.node.replica?.keyspace;
  return {
    problems,
    answered: life.answered,
    level: keyspace?.level ?? 0,
    expired: keyspace?.expired ?? 0,
    expiredFields: keyspace?.expiredFields ?? 0,
  };
}
