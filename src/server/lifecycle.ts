import { ConfigError } from '../config/directives.ts';
import type { Settings } from '../config/settings.ts';
import type { Replica } from '../replica/replica.ts';
import type { Access } from './access/access.ts';
import { concernsEncryption, useCertificates } from './encryption.ts';
import type { Feature } from './feature.ts';
import type { Listeners } from './listeners.ts';
import { closeFiles } from './local/close-files.ts';
import { mayRestartEmpty, Shutdown, type ShutdownHost } from './local/shutdown.ts';
import type { CopyGuard } from './node/copies/copy-guard.ts';
import type { ServerEnd, Shared } from './node/shared.ts';
import type { Output } from './session/output.ts';

/** How whoever has started a server hears of its end. */
export interface ServerExits {
  /** The server has stopped; the process may exit with this code. `why` says what has made it stop itself. */
  readonly exited: (code: number, why?: string) => void;
  /** In place of `exited`: another server is to start on the directory, which is empty or needs repair. */
  readonly restart?: (why: 'removed' | 'repair') => void;
}

type Ready = (error: Error | null) => void;

interface Parts extends ShutdownHost, Pick<Shared, 'config' | 'table' | 'address'> {
  readonly access: Access;
  readonly listeners: Listeners;
  readonly copies: CopyGuard;
  readonly features: readonly Feature[];
}

/**
 * Starts a server and ends it. {@link Shutdown} decides when it stops. This remembers why, and so what
 * follows once the files are closed: an exit, with which code, or another server in its place.
 */
export class Lifecycle implements ServerEnd {
  readonly #host: Parts;
  readonly shutdown: Shutdown;
  readonly #output: Output;
  readonly #exits: ServerExits;
  #whyUnfit: string | undefined;
  #restarts = false;
  /** It has started, and has not said yet that it is ready. */
  #isLoading = false;

  constructor(host: Parts, output: Output, exits: ServerExits) {
    this.#host = host;
    this.shutdown = new Shutdown(host, (archive) => this.#close(archive));
    this.#output = output;
    this.#exits = exits;
    host.events.turnEnded.add(() => this.#announceIfLoaded());
    host.events.tick.add(() => this.#announceIfLoaded());
    // The certificates come last, because checking them also puts them to use.
    host.config.check = (changed, next) =>
      this.#settingsProblem(next) ??
      ([...changed].some(concernsEncryption) ? useCertificates(host, next) : null);
  }

  #settingsProblem(settings: Settings): string | null {
    return (
      this.#host.features.map((each) => each.settingsProblem?.(settings)).find(Boolean) ?? null
    );
  }

  /** `ready` gets why the server cannot run, or null. */
  start(ready: Ready): void {
    // The certificates come first, because a feature may connect to other servers while it opens.
    const problem = useCertificates(this.#host, this.#host.settings);
    if (problem === null) this.#open(this.#host.features, ready);
    else ready(new ConfigError(problem));
  }

  /** Opens the features one by one, and then the server. */
  #open([feature, ...others]: readonly Feature[], ready: Ready): void {
    if (feature === undefined) this.#listen(ready);
    else if (feature.open === undefined) this.#open(others, ready);
    else feature.open((error) => (error === null ? this.#open(others, ready) : ready(error)));
  }

  /** Reads the users, listens, then opens what is on disk. */
  #listen(ready: Ready): void {
    const { access, table, config, listeners } = this.#host;
    const problem = this.#settingsProblem(config.settings);
    const unusable = access.load() ?? (problem === null ? null : new ConfigError(problem));
    if (unusable !== null) {
      ready(unusable);
      return;
    }
    table.hidden = new Set(config.renames.list().map(([canonical]) => canonical));
    listeners.open((error) => {
      if (error !== null) {
        ready(error);
        return;
      }
      const { host, port } = this.#host.address();
      if (port > 0) config.supply('raft.addr', `${host}:${port}`);
      this.#openFiles(ready);
    });
  }

  #openFiles(ready: Ready): void {
    const { node, events, copies } = this.#host;
    const announce = (): void => {
      ready(null);
      this.#isLoading = true;
      this.#announceIfLoaded();
    };
    const opened = (failed: Error | null): void => {
      if (failed !== null) {
        ready(failed);
        return;
      }
      events.started.emit();
      announce();
    };
    // A refused copy keeps its ports open to say why, but none of its features starts.
    node.open(opened, (stored, start) =>
      copies.check(stored, (mayStart) => (mayStart ? start() : announce())),
    );
  }

  #announceIfLoaded(): void {
    if (!this.#isLoading || this.isStopping) return;
    const { node, logger, listeners, events } = this.#host;
    if (node.replica === null ? node.isAboutToInit : this.#loadsByItself(node.replica)) return;
    this.#isLoading = false;
    logger.notice(`Ready to accept connections on port ${listeners.ports}`);
    events.ready.emit();
  }

  /**
   * A start must not wait for other nodes, which may be started only after it, nor for room on the disk.
   * Only a sole voter can tell alone which entries are committed, and so replay its log.
   */
  #loadsByItself({ snapshots, raft, self, space, store, applied }: Replica): boolean {
    const { raftSnapshotDisableLoad, raftLogDisableApply } = this.#host.settings;
    if (raftSnapshotDisableLoad || raftLogDisableApply) return false;
    const voters = raft.configuration.members.filter(({ voting }) => voting);
    const isAlone = voters.length === 1 && voters[0]?.id === self;
    if (snapshots.isLoading)
      return isAlone || (snapshots.progress !== null && snapshots.disk.damage === null);
    // The commit index may be known although the disk is stuck.
    const end = store.log.recovered.lastIndex;
    return isAlone && applied < (space.isStuck ? Math.min(end, raft.commit) : end);
  }

  get isStopping(): boolean {
    return this.shutdown.isUnderWay;
  }

  get restartsEmpty(): boolean {
    return !this.isStopping && mayRestartEmpty(this.#host.config, this.#host.access);
  }

  /** This node is no longer a member: archives its files, and stops or restarts empty. */
  removed(): void {
    this.#restarts ||= this.restartsEmpty;
    const next = this.#restarts ? 'restarting empty' : 'stopping';
    this.#host.logger.warning(`This node was removed from the cluster: ${next}`);
    this.#host.events.removed.emit();
    this.shutdown.finish(true);
  }

  /** Stops at once, with exit code 1. */
  unfit(why: string): void {
    this.#host.logger.warning(why);
    this.#whyUnfit ??= why;
    this.shutdown.finish(false);
  }

  /** Stops at once. Unless a shutdown was under way, another server follows, whose start repairs files. */
  reopen(why: string): void {
    this.#host.logger.warning(why);
    this.#restarts = !this.isStopping;
    this.shutdown.finish(false);
  }

  /** The last step of every stop: sends finished replies, then closes connections and files. */
  #close(archive: boolean): void {
    const { events, clients } = this.#host;
    this.#output.flush();
    events.closing.emit();
    // Clients whose commands were being relayed have just been answered.
    this.#output.flush();
    for (const connection of [...clients.all()]) connection.socket.end();
    const { exited, restart } = this.#exits;
    closeFiles(this.#host, archive, (isClean) => {
      if (isClean && this.#restarts && restart !== undefined)
        restart(archive ? 'removed' : 'repair');
      else exited(isClean && this.#whyUnfit === undefined ? 0 : 1, this.#whyUnfit);
    });
  }
}
