import { messageOf } from '../base/message-of.ts';
import { VERSION } from '../base/version.ts';
import { backup } from './backup.ts';
import { BACKUP_VERSION } from './backup-format.ts';
import { clusterCommand } from './cluster/cluster.ts';
import { PASSWORD_VARIABLE } from './login.ts';
import { checkCommand } from './migrate/check.ts';
import { compareCommand } from './migrate/compare.ts';
import { exportCommand } from './migrate/export.ts';
import { followCommand } from './migrate/follow.ts';
import { importCommand } from './migrate/import.ts';
import { recover } from './recover.ts';
import { restore } from './restore.ts';
import {
  type AdminCommand,
  AdminError,
  type AdminTools,
  DONE,
  FAILED,
  LookError,
  USAGE,
  UsageError,
} from './tools.ts';
import { verify } from './verify.ts';

const COMMANDS: readonly AdminCommand[] = [
  backup,
  checkCommand,
  clusterCommand,
  compareCommand,
  exportCommand,
  followCommand,
  importCommand,
  recover,
  restore,
  verify,
];

const HELP = `balsa-admin ${VERSION}: manage balsa clusters and their data

  balsa-admin backup --from HOST:PORT FILE   save the dataset of a running node
  balsa-admin backup --all --from HOST:PORT DIR
                                             save all groups of a sharded cluster
  balsa-admin restore --dir DIR FILE         create a one-node cluster from a backup
  balsa-admin recover --from DIR --dir NEW   create one from a stopped node, after losing the majority
  balsa-admin verify --dir DIR               check the files of a stopped node
  balsa-admin verify FILE                    check a backup
  balsa-admin check --from HOST:PORT         say what a migration from Redis or Valkey would leave behind
  balsa-admin import --to HOST:PORT FILE     load an RDB or append-only file of Redis or Valkey
  balsa-admin export --from HOST:PORT FILE   write an RDB file for Redis or Valkey
  balsa-admin follow --from HOST:PORT        print a server's writes, or archive them
  balsa-admin compare HOST:PORT HOST:PORT    compare the data of two servers or clusters
  balsa-admin cluster create | status | balance | keep | unkeep | repair | remove | leave | unshard
                                             form, inspect, grow, repair and shrink a cluster
  balsa-admin COMMAND --help                 show the options of a command
  balsa-admin --help | --version

To inspect a Raft log, use raftlog. The password for a node is read from ${PASSWORD_VARIABLE}.

Exit status: 0 success; 1 failure or damaged data; 2 wrong usage or missing files;
  3 backup written, but possibly incomplete. Errors go to standard error.
`;

/** Runs the tool with `args`, without its name. Resolves to the exit status. */
export async function runAdmin(args: readonly string[], tools: AdminTools): Promise<number> {
  const [name, ...rest] = args;
  if (name === '--help' || name === '-h' || name === 'help') {
    tools.out(HELP.trimEnd());
    return DONE;
  }
  if (name === '--version' || name === '-v') {
    tools.out(`balsa-admin ${VERSION}, backup format ${BACKUP_VERSION}`);
    return DONE;
  }
  const command = COMMANDS.find((each) => each.name === name);
  if (command === undefined) {
    const what = name === undefined ? 'no command' : `unknown command '${name}'`;
    return failed(tools, `${what}; try 'balsa-admin --help'`, USAGE);
  }
  if (rest.includes('--help') || rest.includes('-h')) {
    tools.out(command.help.trimEnd());
    return DONE;
  }
  try {
    return await command.run(rest, tools);
  } catch (error) {
    tools.progress('');
    if (error instanceof UsageError) {
      const text = `${command.name}: ${error.message}; try 'balsa-admin ${command.name} --help'`;
      return failed(tools, text, USAGE);
    }
    if (error instanceof LookError)
      return failed(tools, `${command.name}: ${error.message}`, USAGE);
    const isPlain = error instanceof AdminError || (error instanceof Error && 'code' in error);
    const text = isPlain || !(error instanceof Error) ? messageOf(error) : (error.stack ?? '');
    return failed(tools, `${command.name}: ${text}`, FAILED);
  }
}

function failed(tools: AdminTools, text: string, status: number): number {
  tools.error(`balsa-admin: ${text}`);
  return status;
}
