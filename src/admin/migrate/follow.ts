import { addressText, parseAddress } from '../../base/address.ts';
import type { Relation } from '../../commands/feed/ancestry.ts';
import { refusesLogin, SourceError } from '../../redis-files/source-protocol.ts';
import { holdFolder } from '../../world/folder-lock.ts';
import { randomDigits } from '../../world/random-digits.ts';
import type { Address } from '../../world/world.ts';
import { sleep } from '../connection.ts';
import { LOGIN_HELP, LOGIN_OPTIONS, type Login, loginOf } from '../login.ts';
import { noWords, type Options, readOptions, required } from '../options.ts';
import { type AdminCommand, AdminError, type AdminTools, UsageError } from '../tools.ts';
import { Archive } from './archive/archive.ts';
import { makeArchiveFolder } from './archive/bases.ts';
import { parsePosition, positionText, type Sink } from './feed/changes.ts';
import { Broken, FeedLink } from './feed/feed-link.ts';
import { Printer } from './feed/printer.ts';
import { Sources } from './feed/sources.ts';

const HELP = `balsa-admin follow --from HOST:PORT[,HOST:PORT...] [--all] [--after POSITION] [options]
balsa-admin follow --from HOST:PORT[,HOST:PORT...] --archive DIR [--new-base] [options]

Becomes a replica of balsa, Redis or Valkey, and prints a line of JSON for each write or transaction.
It reconnects and resumes by itself, and runs until it is stopped. If the source no longer has the writes
since, it reports a gap and goes on from the present.

  --from ADDRESSES      nodes of one group, which are tried in turn
  --all                 print the writes of all groups of a sharded cluster, a line for each cut
  --after POSITION      resume behind the line with this position; default: begin at the present
  --archive DIR         instead of printing, keep the dataset and all later writes in DIR, for
                        balsa-admin import --until. An archive that exists is continued.
                        It has all groups of a sharded cluster
  --one-group           archive only the group of these nodes
  --new-base            begin with a new copy of the dataset, so that older ones can be deleted
${LOGIN_HELP}
`;

const RETRY_MS = 500;
/** Each full synchronization burdens the source, so the pause after a failed one doubles up to this. */
const MAX_RETRY_MS = 300_000;

export const followCommand: AdminCommand = {
  name: 'follow',
  help: HELP,
  run: async (args, tools) => {
    const options = readOptions(args, {
      values: ['from', 'after', 'archive', ...LOGIN_OPTIONS],
      flags: ['all', 'one-group', 'new-base', 'tls'],
    });
    noWords(options);
    if (options.values.has('all') && options.values.has('one-group'))
      throw new UsageError('--all and --one-group exclude each other');
    const addresses = required(options, 'from', 'HOST:PORT').split(',').map(addressIn);
    const login = loginOf(tools, options);
    const sink = options.values.has('archive')
      ? await archiveOf(tools, options)
      : printerOf(tools, options);
    return follow(
      tools,
      login,
      new Sources(addresses, sink instanceof Archive ? sink.origin : null),
      sink,
    ).catch((error: Error & { code?: string }) => {
      if (error.code !== 'ENOSPC' || !(sink instanceof Archive)) throw error;
      throw new AdminError(
        `the disk of ${options.values.get('archive')} is full. Make room, and start again: the archive continues`,
      );
    });
  },
};

function addressIn(text: string): Address {
  const address = parseAddress(text);
  if (address === null) throw new UsageError(`--from takes HOST:PORT, not '${text}'`);
  return address;
}

function printerOf(tools: AdminTools, { values }: Options): Sink {
  if (values.has('new-base')) throw new UsageError('--new-base needs --archive');
  const text = values.get('after');
  const after = text === undefined ? null : parsePosition(text);
  if (text !== undefined && after === null)
    throw new UsageError(`--after takes the position of a line, ID:OFFSET:DB, not '${text}'`);
  return new Printer(tools, after, values.has('all') || after?.cursor !== undefined);
}

async function archiveOf(tools: AdminTools, options: Options): Promise<Sink> {
  if (options.values.has('after')) throw new UsageError('--after and --archive exclude each other');
  const folder = required(options, 'archive', 'DIR');
  makeArchiveFolder(tools.world.files, folder);
  await holdFolder(`${folder}/lock`).catch((error: Error & { code?: string }) => {
    throw error.code === 'LOCKED' ? new AdminError(`another process archives to ${folder}`) : error;
  });
  const archive = new Archive(
    tools.world,
    folder,
    tools.error,
    options.values.has('one-group') ? 'group' : 'cluster',
  );
  if (!options.values.has('new-base')) archive.resume();
  return archive;
}

/** Ends only by an error: of the sink, of the login, or if no address is of use at the start. */
export async function follow(
  tools: AdminTools,
  login: Login,
  sources: Sources,
  sink: Sink,
): Promise<never> {
  /** The problem that was last told, by address. */
  const told = new Map<string, string>();
  const drawn = randomDigits(tools.world.random, 2);
  const consumer = sink.keepName?.(drawn) ?? drawn;
  let pause = RETRY_MS;
  for (;;) {
    const address = sources.current;
    const name = addressText(address);
    const began = (hasGap: boolean, relation: Relation = 'behind'): void => {
      sources.began();
      told.clear();
      if (hasGap) tools.error(`balsa-admin: WARNING: ${gapText(name, relation, sink)}`);
      if (sink.position !== null)
        tools.error(
          `Following ${name} after ${positionText({ ...sink.position, cursor: undefined })}`,
        );
    };
    const { error, link } = await new Promise<{ error: unknown; link: FeedLink }>((resolve) => {
      const link: FeedLink = new FeedLink({ ...login, consumer }, address, sink, {
        met: (coverage, members, remote) => {
          sink.meets?.(coverage, sources.met(coverage, members, remote));
          const isOldBalsa = coverage === undefined && members.length > 0;
          if (isOldBalsa && sink.scope === 'same' && sink.position === null)
            tools.error(
              `balsa-admin: WARNING: ${name} runs an earlier release. If it is sharded, this archive has only its ` +
                'group, and each of the others needs one too',
            );
        },
        began,
        ended: (error) => resolve({ error, link }),
      });
    });
    if (!(error instanceof Broken || error instanceof SourceError)) throw error;
    await new Promise<void>((resolve) => sink.sync(resolve));
    const isRefused = refusesLogin(error);
    const hint = isRefused && login.password === '' ? `: ${login.hint}` : '';
    const problem = `cannot follow ${name}: ${error.message}${hint}`;
    sources.failed(isRefused);
    if (isRefused && sources.isLockedOut) throw new AdminError(problem);
    sources.hasAnswered ||= link.hasWastedFile || isBusy(error);
    if (!sources.hasAnswered && sources.haveAllFailed) throw new AdminError(problem);
    if (told.get(name) !== problem) tools.error(`balsa-admin: WARNING: ${problem}`);
    told.set(name, problem);
    pause = link.hasWastedFile ? Math.min(2 * pause, MAX_RETRY_MS) : RETRY_MS;
    await sleep(tools.world, pause);
  }
}

function gapText(name: string, relation: Relation, sink: Sink): string {
  if (relation === 'behind') return `a gap: ${name} no longer has the writes since the last one`;
  const remedy =
    sink instanceof Archive
      ? 'Keep the previous base, which may be their only copy; import takes its folder'
      : 'Read the data again';
  return `${name} has lost writes that it had sent, as after a rollback or a restore. ${remedy}`;
}

function isBusy(error: Error): boolean {
  return error instanceof SourceError && /^(LOADING|NOMASTERLINK|BUSY)$/.test(error.refusal);
}
