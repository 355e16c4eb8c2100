import {
  accessSync,
  appendFileSync,
  chmodSync,
  constants,
  existsSync,
  mkdirSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { Logger } from './base/logger.ts';
import { VERSION } from './base/version.ts';
import { addressChoice } from './config/address.ts';
import type { Config } from './config/config.ts';
import { type Launch, launch } from './config/launch.ts';
import { hasTemporaryData } from './config/owned.ts';
import { redisDataPath, redisDataWarning } from './config/redis/data-files.ts';
import { fromByteString, toByteString } from './config/words.ts';
import { allFeatures } from './features/all.ts';
import type { LifeOrders } from './replica/proof-of-life.ts';
import { reportToOwner } from './server/owner/owned-node.ts';
import { warmUpScripts } from './server/scripts/warm-up.ts';
import { Server } from './server/server.ts';
import { WarmUp } from './server/warm-up.ts';
import type {
  ConfigChanges,
  FromServer,
  HoldProblem,
  LoaderHooks,
  ServerStart,
  ToServer,
} from './threads.ts';
import { HttpBridge } from './world/http/bridge.ts';
import { STANDARD_ERROR, STANDARD_OUTPUT, writeText } from './world/log-output.ts';
import {
  claimLuaMemory,
  LuaProgramError,
  loadLuaFiles,
  sharedScripts,
} from './world/lua-scripts.ts';
import { SMALLEST_HEAP } from './world/memory-limits.ts';
import { addressesOf } from './world/network/host-lookups.ts';
import { openRealWorld } from './world/real.ts';
import { unsyncableFolder } from './world/real-files.ts';
import { listDirectory, readConfigFile } from './world/service/launch-input.ts';
import type { OwnerOrder } from './world/service/owner.ts';
import type { ServiceMessage, ServiceStart } from './world/service/service.ts';
import { stackOf } from './world/service/source-lines.ts';
import { isUnderSystemd } from './world/service/systemd.ts';
import { declareTemporary } from './world/service/temporary-data.ts';
import type { Timers, World } from './world/world.ts';

export const hooks: LoaderHooks = {
  ready: () => {},
  warmUp: () => void warmUpScripts(sharedScripts),
};

/**
 * Does what the command line asks for. `process.exit` ends this thread at once, and the process
 * after it; output here must not go through `process.stdout`, which would need the main thread.
 */
async function main(start: ServerStart & ServiceStart): Promise<void> {
  const { input } = start;
  const asked = launch(
    input.args,
    (file) => readConfigFile(input, file),
    listDirectory,
    input.owner,
  );
  switch (asked.kind) {
    case 'help':
    case 'version':
      writeText(STANDARD_OUTPUT, `${asked.text}\n`);
      process.exit(0);
      return;
    case 'fatal':
      writeText(STANDARD_ERROR, `${asked.lines.join('\n')}\n`);
      failStart('BAD_CONFIG', '');
  }
  for (const [name, text] of start.changes) asked.config.assign(name, text);
  const { settings } = asked.config;
  // Groups with this setting count their clocks as equal, which only one machine guarantees.
  if (settings.enableAdvanceTime && asked.config.owner === null) {
    writeText(STANDARD_ERROR, 'Cannot start: enable-advance-time is only for start(). Remove it\n');
    failStart('BAD_CONFIG', '');
  }
  checkLogFile(settings.logfile);
  if (settings.gateway === '') checkLuaProgram();
  const isSupervised = isUnderSystemd(settings.supervised);
  if (settings.daemonize && !isSupervised && !start.isDaemon) {
    tell({ kind: 'daemonize', input });
    return;
  }
  const syslog = settings.syslogEnabled
    ? { ident: fromByteString(settings.syslogIdent), facility: settings.syslogFacility }
    : null;
  tell({ kind: 'service', options: { syslog, isSupervised } });
  await serve(start, asked);
}

async function serve(
  start: ServerStart & ServiceStart,
  { config, notices, warnings }: Extract<Launch, { kind: 'run' }>,
): Promise<void> {
  const { settings } = config;
  tell({ kind: 'begun', logFile: settings.logfile });
  const world = openWorld(start, settings);
  let roleLetter = (): string => 'S';
  const logger = new Logger({
    pid: process.pid,
    wall: () => Date.now(),
    write: (line) => world.process.log(line),
    forward: (level, text) => {
      if (settings.syslogEnabled || (start.isDaemon && level === 'warning'))
        tell({ kind: 'log', level, text });
    },
    stackOf,
    level: settings.loglevel,
    role: () => roleLetter(),
  });
  for (const notice of notices) logger.notice(notice);
  for (const warning of warnings) logger.warning(warning);
  if (settings.supervised === 'systemd' && !isUnderSystemd(settings.supervised)) {
    logger.warning(
      'supervised systemd has no effect: NOTIFY_SOCKET is not set. Use Type=notify in the unit',
    );
  }
  if (settings.gateway === '') await prepareNode(config, world, logger);
  else prepareGateway(config);
  const exited = (code: number, why?: string): void => {
    if (why !== undefined) reportFailure('EXITED', why);
    tell({ kind: 'ends', code });
    // Data that sockets have accepted leaves first.
    world.timers.turnEnd(() => process.exit(code));
  };
  const vouch = (orders: LifeOrders): void => tell({ kind: 'life', orders });
  const restart = restarter(config, start.changes, world.timers);
  const server = new Server({
    world,
    config,
    logger,
    exited,
    restart,
    vouch,
    features: allFeatures,
  });
  roleLetter = () => (server.node.replica?.isLeader === true ? 'M' : 'S');
  logger.notice(`balsa ${VERSION}, pid ${process.pid}, ${world.process.runtime}, starting`);
  checkMemory(world, logger);
  followOwner(server);
  watch(server, logger);
  server.events.ready.add(() => tell({ kind: 'ready' }));
  callHooks(server);
  server.start((error) => {
    exitOn(error, logger);
    const hasPidFile = settings.pidfile !== '' && writePidFile(config, logger);
    tell({ kind: 'started', pidFile: hasPidFile ? settings.pidfile : '' });
  });
}

function checkMemory(world: World, logger: Logger): void {
  const { machine, heap } = world.process.limits;
  logger.notice(`Memory: ${megabytes(machine)} available, heap limit ${megabytes(heap)}`);
  if (heap < SMALLEST_HEAP) {
    logger.warning(
      `Cannot start: a node needs a heap of ${megabytes(SMALLEST_HEAP)} at least. Give it a larger ` +
        '--max-old-space-size in NODE_OPTIONS, or none',
    );
    process.exit(1);
  }
}

function prepareGateway(config: Config): void {
  config.supply('dir', toByteString(path.resolve(config.settings.dir)));
  findTlsFiles(config, config.settings.dir);
}

async function prepareNode(config: Config, world: World, logger: Logger): Promise<void> {
  const { settings } = config;
  await findAddress(config, world.network.localAddresses());
  await takeFolder(config, logger);
  findTlsFiles(config, settings.dir);
  useOwnersFiles(config);
  if (hasTemporaryData(config)) declareTemporary(settings.dir, () => settings.raftLogFsync);
  warnOfRedisData(config, logger);
}

function followOwner(server: Server): void {
  const node = reportToOwner(server, (report) => tell({ kind: 'report', report }));
  if (node === null) return;
  parentPort?.on('message', (message: ToServer | OwnerOrder) => {
    // Between the ends of two turns, the event loop reads all sockets.
    if (message.kind === 'flush')
      server.later(() => server.later(() => tell({ kind: 'report', report: { kind: 'flushed' } })));
    if (message.kind === 'link' || message.kind === 'advance') node.follow(message);
  });
}

function callHooks(server: Server): void {
  server.events.ready.add(() => hooks.ready(server.node.mirror === null));
  server.events.ready.add(() => {
    const { table, statistics, world, settings, node } = server;
    const requests = (): number => {
      const { replica } = node;
      const entries =
        replica === null ? 0 : replica.raft.last - replica.store.log.recovered.lastIndex;
      return Math.max(statistics.commands, entries);
    };
    const setup = { table, stopwatch: statistics.observer, now: world.clock.wall(), requests };
    if (!settings.raftWitness && node.mirror === null) world.background.request(new WarmUp(setup));
  });
}

/** Asks for a new thread. Changed settings go along, because a password may be among them. */
function restarter(config: Config, earlier: ConfigChanges, timers: Timers): () => void {
  const names = new Set(earlier.keys());
  config.onChange((name) => {
    if (config.isChosen(name)) names.add(name);
  });
  return () => {
    tell({ kind: 'restart', changes: new Map(config.get([...names])) });
    timers.turnEnd(() => process.exit(0));
  };
}

function openWorld(start: ServerStart, settings: Config['settings']): World {
  const world = openRealWorld({ ...start, logFile: settings.logfile });
  if (settings.httpPort === 0) return world;
  return { ...world, http: new HttpBridge() };
}

function exitOn(error: Error | null, logger: Logger): void {
  if (error === null) return;
  const text = `Cannot start: ${error.message}`;
  logger.warning(text);
  failStart((error as NodeJS.ErrnoException).code ?? 'EXITED', text);
}

/** A program that has called `start()` learns the reason, whatever the log level is. */
function reportFailure(code: string, text: string): void {
  tell({ kind: 'report', report: { kind: 'failed', code, text } });
}

function failStart(code: string, text: string): never {
  reportFailure(code, text);
  process.exit(1);
}

function warnOfRedisData(config: Config, logger: Logger): void {
  const redisData = redisDataWarning(config, (name) =>
    existsSync(path.resolve(config.settings.dir, name)),
  );
  if (redisData !== null) logger.warning(redisData);
}

async function findAddress(config: Config, local: readonly string[]): Promise<void> {
  const { settings } = config;
  const choice = addressChoice(settings, local);
  if (choice === null) return;
  const lookups = choice.hosts.map((host) => addressesOf(host, settings.raftConnectionTimeout));
  const address = choice.choose((await Promise.all(lookups)).flat());
  if (address !== null) config.supply('raft.addr', address);
}

/** Redis resolves these paths in `dir`. A file in the working directory has priority here. */
function findTlsFiles(config: Config, dir: string): void {
  for (const [name, bytes] of config.get(['tls-*-file', 'tls-*-dir'])) {
    const given = fromByteString(bytes);
    const inDir = path.resolve(dir, given);
    if (given !== '' && !existsSync(given) && existsSync(inDir))
      config.supply(name, toByteString(inDir));
  }
}

/** The caller of `start()` knows one `dir`, and several nodes have their own below it. */
function useOwnersFiles(config: Config): void {
  const { owner, settings } = config;
  if (owner === null || owner.dir === settings.dir) return;
  const shared = (file: string): string =>
    path.resolve(owner.dir, path.relative(settings.dir, file));
  findTlsFiles(config, owner.dir);
  const users = path.resolve(settings.dir, settings.aclfile);
  if (!existsSync(users) && existsSync(shared(users)))
    config.supply('aclfile', toByteString(shared(users)));
  const data = owner.isNew
    ? redisDataPath(config, { exists: (file) => existsSync(shared(file)) })
    : null;
  if (data === null) return;
  const remedy = owner.groups.length > 1 ? 'away, and use balsa-admin import' : 'into node1';
  failStart(
    'BAD_CONFIG',
    `Several nodes would not load ${shared(data)}. Move Redis's files ${remedy}`,
  );
}

/** Better to learn now than later that the log file cannot be written. */
function checkLogFile(file: string): void {
  if (file === '') return;
  try {
    appendFileSync(file, '');
  } catch (error) {
    writeText(STANDARD_ERROR, `Can't open the log file: ${String(error)}\n`);
    failStart((error as NodeJS.ErrnoException).code ?? 'EXITED', '');
  }
}

/**
 * Lua starts with the first script, which is too late to learn that its binary is the wrong one, or does
 * not fit.
 */
function checkLuaProgram(): void {
  try {
    loadLuaFiles();
    claimLuaMemory();
  } catch (error) {
    writeText(STANDARD_ERROR, `Cannot start: ${error instanceof Error ? error.message : error}\n`);
    failStart(error instanceof LuaProgramError ? 'BAD_INSTALL' : 'EXITED', '');
  }
}

/** Not before the port is taken: a second server, started by mistake, must not overwrite it. */
function writePidFile({ settings: { pidfile: file }, owner }: Config, logger: Logger): boolean {
  try {
    writeFileSync(file, `${process.pid}\n`, { mode: 0o644 });
    // Other users may need to know the process id.
    chmodSync(file, 0o644);
    return true;
  } catch (error) {
    const text = `Cannot write the pidfile: ${String(error)}`;
    if (owner?.options.includes('pidfile'))
      failStart((error as NodeJS.ErrnoException).code ?? 'EXITED', text);
    logger.warning(text);
    return false;
  }
}

/**
 * Finds or creates `dir`, and claims its data for this process. Only the last folder of a path is
 * created: if more is missing, there is a mistake, or a disk is not mounted.
 */
async function takeFolder(config: Config, logger: Logger): Promise<void> {
  const dir = path.resolve(config.settings.dir);
  config.supply('dir', toByteString(dir));
  try {
    if (!existsSync(dir)) {
      mkdirSync(dir);
      logger.notice(
        `Created data directory ${dir}. If you expected existing data, check 'dir' and its mount`,
      );
    }
    if (!statSync(dir).isDirectory()) throw new Error('it is a file');
    accessSync(dir, constants.R_OK | constants.X_OK);
  } catch (error) {
    const text = `Cannot start: the folder ${dir} (dir) cannot be used: ${String(error)}`;
    logger.warning(text);
    failStart((error as NodeJS.ErrnoException).code ?? 'ENOTDIR', text);
  }
  const { raftLogFilename } = config.settings;
  if (raftLogFilename === '') return;
  const log = path.resolve(dir, raftLogFilename);
  exitOn(unsyncableFolder(path.dirname(log)), logger);
  const problem = await holdFolder(path.join(path.dirname(log), `.${path.basename(log)}.lock`));
  if (problem?.code === 'LOCKED') {
    const own = config.owner === null ? 'directory with --dir' : 'dir';
    const text = `Cannot start: another server is running on ${log}. Stop it, or give each server its own ${own}`;
    logger.warning(text);
    failStart(problem.code, text);
  }
  // Where nothing can be written, there is nothing to protect.
  if (problem !== null)
    logger.warning(`${log} is not locked against other servers: ${problem.text}`);
}

function holdFolder(folder: string): Promise<HoldProblem | null> {
  return new Promise((resolve) => {
    const listen = (message: ToServer): void => {
      // Nothing has begun yet that needs an orderly end.
      if (message.kind !== 'held') process.exit(0);
      parentPort?.off('message', listen);
      resolve(message.problem);
    };
    parentPort?.on('message', listen);
    tell({ kind: 'hold', folder });
  });
}

/** Handles signals and uncaught exceptions. */
function watch(server: Server, logger: Logger): void {
  parentPort?.on('message', (message: ToServer) => {
    if (message.kind === 'stop') server.shutdown('now');
    if (message.kind !== 'signal') return;
    const { signal } = message;
    tell({ kind: 'heard' });
    if (server.lifecycle.isStopping) {
      logger.warning(`Received ${signal} again, exiting now`);
      tell({ kind: 'ends', code: 0 });
      process.exit(0);
    }
    logger.warning(`Received ${signal} scheduling shutdown...`);
    server.shutdown('graceful');
  });
  process.on('uncaughtException', (error) => {
    const text = `A bug, or a disk that fails: ${stackOf(error)}`;
    logger.warning(text);
    reportFailure('EXITED', text);
    process.exit(1);
  });
}

function megabytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MB`;
}

function tell(message: FromServer | ServiceMessage): void {
  parentPort?.postMessage(message);
}

main(workerData as ServerStart & ServiceStart);
