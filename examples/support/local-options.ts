import { parseArgs } from 'node:util';

/** The options of local-cluster. */
export interface LocalOptions {
  /** Port of the first node; the others have the next ones. */
  readonly port: number;
  /** HTTP port of the first node, likewise; 0: none. Null: the launcher finds free ones. */
  readonly httpPort: number | null;
  /** Standalone port of the first node, likewise. */
  readonly standalonePort: number | null;
  /** Of each group. */
  readonly nodes: number;
  readonly groups: number;
  readonly folder: string;
  /** All connections are encrypted, with certificates made for this cluster. */
  readonly tls: boolean;
  /** Starts nothing: removes the data in `folder`. */
  readonly clean: boolean;
  /** Runs once the cluster is up, which ends with it. Empty: the cluster runs until it is stopped. */
  readonly command: readonly string[];
}

/** An error the user can correct: shown without a stack. */
export class UserError extends Error {
  override readonly name = 'UserError';
}

export const HELP = `Starts a balsa cluster on this machine and runs until Ctrl-C.

Usage: balsa-cluster [options] [-- command [argument ...]]

  --port 5001      port of the first node; the others take the next ones
  --http-port N    the same for console and metrics; 0 for none (default: from --port + 3000)
  --standalone-port N
                   the same for programs that want one ordinary Redis (default: from --port + 1000)
  --nodes 3        number of nodes in a group, 1 to 9
  --groups 1       number of groups that share the slots, 1 to 16; raise it to grow a cluster
  --dir .cluster   directory for data and logs; an existing cluster there is started again
  --tls            encrypts all connections, with certificates made for this cluster
  --clean          removes the data in --dir instead, unless its cluster is running
  --help           shows this

A command after -- runs once the cluster is up. When it ends, the cluster is stopped, and its exit
code is passed on.`;

const MAX_NODES = 9;
const MAX_GROUPS = 16;
const MAX_PORT = 65_535;

/** Null: help was requested. Throws {@link UserError}. */
export function readOptions(argv: readonly string[]): LocalOptions | null {
  const { values, positionals, tokens } = parse(argv);
  if (values.help === true) return null;
  const terminator = tokens.find((token) => token.kind === 'option-terminator');
  const stray = tokens.find((token) => token.kind === 'positional');
  if (stray !== undefined && (terminator === undefined || stray.index < terminator.index)) {
    throw new UserError(`Unexpected argument '${stray.value}'; a command stands behind --`);
  }
  const nodes = readNumber('nodes', values.nodes, 1, MAX_NODES);
  const groups = readNumber('groups', values.groups, 1, MAX_GROUPS);
  const highest = MAX_PORT - nodes * groups + 1;
  const optionalPort = (name: 'http-port' | 'standalone-port'): number | null => {
    const text = values[name];
    return text === undefined ? null : readNumber(name, text, 0, highest);
  };
  return {
    httpPort: optionalPort('http-port'),
    standalonePort: optionalPort('standalone-port'),
    port: readNumber('port', values.port, 1, highest),
    nodes,
    groups,
    folder: values.dir,
    tls: values.tls === true,
    clean: values.clean === true,
    command: positionals,
  };
}

interface Parsed {
  readonly values: {
    port: string;
    'http-port'?: string;
    'standalone-port'?: string;
    nodes: string;
    groups: string;
    dir: string;
    tls?: boolean;
    clean?: boolean;
    help?: boolean;
  };
  readonly positionals: string[];
  readonly tokens: { kind: string; index: number; value?: string | boolean | undefined }[];
}

function parse(argv: readonly string[]): Parsed {
  try {
    return parseArgs({
      args: [...argv],
      options: {
        port: { type: 'string', default: '5001' },
        'http-port': { type: 'string' },
        'standalone-port': { type: 'string' },
        nodes: { type: 'string', default: '3' },
        groups: { type: 'string', default: '1' },
        dir: { type: 'string', default: '.cluster' },
        tls: { type: 'boolean' },
        clean: { type: 'boolean' },
        help: { type: 'boolean', short: 'h' },
      },
      allowPositionals: true,
      tokens: true,
    });
  } catch (error) {
    // Node adds general advice on parsing options, which does not help here.
    const [first] = error instanceof Error ? error.message.split(/[.\n]/) : [String(error)];
    throw new UserError(first, { cause: error });
  }
}

function readNumber(name: string, text: string, least: number, most: number): number {
  const value = /^\d{1,6}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= least && value <= most) return value;
  throw new UserError(`--${name} must be a number from ${least} to ${most}, not '${text}'`);
}
