import { messageOf } from '../../../base/message-of.ts';
import { folderOf } from '../../../base/paths.ts';
import { TRY_AGAIN_TEXT, WITNESS_TEXT } from '../../../base/protocol-texts.ts';
import type { HostPort } from '../../../commands/local.ts';
import { ErrorReply, OK } from '../../../resp/reply.ts';
import type { CopyGuard } from '../../../server/node/copies/copy-guard.ts';
import type { Node } from '../../../server/node/node.ts';
import type { HostedWitnesses } from '../../../server/node/services/sharding.ts';
import type { Done } from '../host.ts';
import { HostedWitness, type WitnessHost } from './hosted-witness.ts';

/** Witnesses in one server. Automatic placement gives it one or two. */
const MAX_HOSTED = 64;
const CLUSTER_ID_BYTES = 32;
/** A witness's log or snapshot, by {@link nameOf}. */
const FILE = /^((?:[0-9a-z]|%[0-9a-f]{2}){32})\.db(\.image|\.mark)?$/;

const BAD_CLUSTER_ID = new ErrorReply('ERR cluster id must be 32 characters');
const OWN_CLUSTER = new ErrorReply(
  'ERR this server is a member of that cluster: its witness belongs on another server',
);
const READER = new ErrorReply('ERR a reader hosts no witness: choose a server that votes');
const NO_DISK = new ErrorReply(`ERR ${WITNESS_TEXT} needs a disk, but raft.log-filename is empty`);
const TOO_MANY = new ErrorReply(`ERR this server already hosts ${MAX_HOSTED} witnesses`);
const NOT_HOSTED = new ErrorReply('ERR this server hosts no witness of that cluster');
const TRY_AGAIN = new ErrorReply(`ERR ${TRY_AGAIN_TEXT}`);

/** The witnesses that this server runs for other clusters, each with its files in one folder. */
export class Hosting implements HostedWitnesses {
  readonly #server: WitnessHost;
  /** By cluster id. */
  readonly #all: Map<string, HostedWitness> = new Map();
  #isOpen = false;

  constructor(server: WitnessHost) {
    this.#server = server;
    server.events.started.add(() => this.#open());
  }

  all(): HostedWitness[] {
    return [...this.#all.values()];
  }

  get(clusterId: string): HostedWitness | undefined {
    return this.#all.get(clusterId);
  }

  nodeOf(clusterId: string): Node | undefined {
    return this.get(clusterId)?.node;
  }

  copyGuardOf(clusterId: string, id: number): CopyGuard | undefined {
    const witness = this.get(clusterId);
    const own = witness?.node?.member?.self ?? witness?.copies.checkedId;
    return own === id ? witness?.copies : undefined;
  }

  get #folder(): string {
    return this.#server.node.markers.witnessesFolder.path;
  }

  #open(): void {
    const { world, settings, logger } = this.#server;
    let names: readonly string[] = [];
    try {
      const exists = settings.raftLogFilename !== '' && world.files.exists(this.#folder);
      if (exists) names = world.files.list(this.#folder);
    } catch (error) {
      logger.warning(`The witnesses in ${this.#folder} cannot be read: ${messageOf(error)}`);
    }
    for (const name of new Set(names.map((file) => FILE.exec(file)?.[1]))) {
      if (name !== undefined) this.#add(clusterIdOf(name)).open();
    }
    this.#isOpen = true;
  }

  #add(clusterId: string): HostedWitness {
    const server = this.#server;
    const filename = `${server.settings.raftLogFilename}.witnesses/${nameOf(clusterId)}.db`;
    const gone = (): void => {
      if (this.#all.get(clusterId) === witness && !witness.isBusy) this.#all.delete(clusterId);
    };
    const witness: HostedWitness = new HostedWitness({ server, clusterId, filename, gone });
    this.#all.set(clusterId, witness);
    return witness;
  }

  /** RAFT.NODE HOST. Repeating it does no harm. */
  hostWitness(clusterId: string, addresses: readonly HostPort[], done: Done): void {
    const refusal = this.#refusal(clusterId) ?? this.#makeFolder();
    if (refusal !== null) {
      done(refusal);
      return;
    }
    (this.#all.get(clusterId) ?? this.#add(clusterId)).join(addresses, (failure) =>
      done(failure === null ? OK : new ErrorReply(`ERR the witness cannot join: ${failure}`)),
    );
  }

  #refusal(clusterId: string): ErrorReply | null {
    const { node, settings } = this.#server;
    if (clusterId.length !== CLUSTER_ID_BYTES) return BAD_CLUSTER_ID;
    if (clusterId === node.member?.clusterId) return OWN_CLUSTER;
    if (settings.raftReader) return READER;
    if (settings.raftLogFilename === '') return NO_DISK;
    const known = this.#all.get(clusterId);
    if (!this.#isOpen || known?.isBusy === true) return TRY_AGAIN;
    return known === undefined && this.#all.size >= MAX_HOSTED ? TOO_MANY : null;
  }

  #makeFolder(): ErrorReply | null {
    const { files } = this.#server.world;
    const folder = this.#folder;
    try {
      files.makeDirectory(folder);
      files.syncDirectory(folderOf(folder));
      return null;
    } catch (error) {
      return new ErrorReply(`ERR cannot create ${folder}: ${messageOf(error)}`);
    }
  }

  /** RAFT.NODE UNHOST, for a cluster that is gone. One that lives removes its witness itself. */
  unhostWitness(clusterId: string, done: Done): void {
    const witness = this.#all.get(clusterId);
    if (witness === undefined) done(NOT_HOSTED);
    else if (witness.isBusy) done(TRY_AGAIN);
    else {
      witness.discard('requested by RAFT.NODE UNHOST', (failure) =>
        done(failure === null ? OK : new ErrorReply(`ERR cannot delete the witness: ${failure}`)),
      );
    }
  }

  close(done: () => void): void {
    this.#isOpen = false;
    let open = this.#all.size + 1;
    const closed = (): void => {
      if (--open === 0) done();
    };
    for (const witness of this.all()) witness.close(closed);
    closed();
  }
}

/** A cluster id may have any bytes; a file name may not. */
function nameOf(clusterId: string): string {
  return clusterId.replace(
    /[^0-9a-z]/g,
    (char) => `%${Buffer.from(char, 'latin1').toString('hex')}`,
  );
}

function clusterIdOf(name: string): string {
  return name.replace(/%(..)/g, (_, hex: string) => Buffer.from(hex, 'hex').toString('latin1'));
}
