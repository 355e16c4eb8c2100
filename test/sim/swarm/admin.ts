import { runAdmin } from '../../../src/admin/cli.ts';
import type { AdminTools } from '../../../src/admin/tools.ts';
import type { SimMachine } from '../machine/sim-machine.ts';
import type { Run } from './run.ts';

/** Milliseconds after which an operator gives up. */
const TIMEOUT = 20_000;

export interface Ran {
  /** Null: it was interrupted. */
  readonly status: number | null;
  readonly text: string;
  readonly start: number;
}

export interface AdminOptions {
  /** Default: a new one. */
  readonly machine?: SimMachine;
  /** Milliseconds after which it is killed. */
  readonly killAfter?: number;
  /** It is also killed when this resolves. */
  readonly killed?: Promise<void>;
}

/** Runs the real `balsa-admin` on a simulated machine. */
export async function admin(
  run: Run,
  args: readonly string[],
  { machine = run.newMachine('admin'), killAfter = TIMEOUT, killed }: AdminOptions = {},
): Promise<Ran> {
  const start = run.now;
  const lines: string[] = [];
  const unwatch = run.tasks.watch(machine);
  const tools = toolsOn(machine, lines, run.scenario.settings['requirepass']);
  const end = Promise.race([run.sleep(killAfter), ...(killed ? [killed] : [])]);
  const status = await Promise.race([
    runAdmin([...args, ...tlsOptions(run, args)], tools),
    end.then(() => null),
  ]);
  unwatch();
  const text = lines.join('\n');
  machine.crash({ kind: 'kill' });
  machine.restart();
  run.say(`balsa-admin ${args.join(' ')}: ${status ?? 'interrupted'}\n${text}`.trimEnd());
  if (/\n\s+at /.test(text)) run.fail('exit', `balsa-admin ${args.join(' ')} crashed: ${text}`);
  return { status, text, start };
}

function tlsOptions({ scenario }: Run, [command]: readonly string[]): string[] {
  const isNeeded =
    'tls-port' in scenario.settings && !['restore', 'recover', 'verify'].includes(command);
  return isNeeded
    ? '--tls --cacert ca/ca.crt --cert ca/admin.crt --key ca/admin.key'.split(' ')
    : [];
}

export function toolsOn(
  { world, disk }: SimMachine,
  lines: string[],
  password?: string,
): AdminTools {
  return {
    world,
    look: world.files,
    // A simulated store has no read-only view, so this opens the store itself.
    view: (path, done) =>
      world.snapshots.open(path, (error, store) =>
        done(
          error,
          store && { store, spell: (text) => text, close: (closed) => store.close(closed) },
        ),
      ),
    removeDirectory: (path) =>
      disk.names.change([{ ...disk.names.place(path, 'remove'), node: null }]),
    out: (text) => lines.push(text),
    error: (text) => lines.push(text),
    progress: () => {},
    ask: async () => 'yes',
    environment: (name) => (name === 'BALSA_PASSWORD' ? password : undefined),
  };
}
