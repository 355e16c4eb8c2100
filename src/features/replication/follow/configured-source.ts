import { FIRST_LEVEL } from '../../../base/feature-level.ts';
import { followArgs } from '../../../commands/follow/follow-entry.ts';
import { followState, notedLine, sourceName } from '../../../commands/follow/state.ts';
import { exclusion } from '../../../commands/load/exclusions.ts';
import { parseSource } from '../../../config/formats.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Shared } from '../../../server/node/shared.ts';
import { memberAt } from './own-nodes.ts';

/**
 * Acts on `replicaof` in the configuration. The cluster remembers the line, and only a change of it
 * counts: a restart after REPLICAOF NO ONE must not delete what was written since.
 */
export class ConfiguredSource {
  /** The line has not been looked at since leadership last changed. */
  isPending = true;
  readonly #host: Shared;
  readonly #line: string;
  /** The nodes of a larger cluster may have different lines, and any of them may come to lead. */
  #hasHadPeers = false;
  #hasWarned = false;

  constructor(host: Shared) {
    this.#host = host;
    this.#line = host.config.get(['replicaof'])[0]?.[1] ?? '';
    host.events.leadershipChanged.add(() => {
      this.isPending = true;
    });
    host.events.memberTick.add((replica) => {
      this.#hasHadPeers ||= replica.raft.configuration.members.length > 1;
      if (this.isPending) this.look(replica);
    });
  }

  look(replica: Replica): void {
    const { keyspace, raft, space } = replica;
    if (!replica.servesReads) return;
    if (notedLine(keyspace) !== this.#line) {
      const isExcluded = exclusion(keyspace, 'following') !== null;
      if (isExcluded || !raft.acceptsProposals || space.refusal !== null) return;
      if (keyspace.level === FIRST_LEVEL) this.#ignore('it needs feature level 2');
      else if (this.#namesMember()) this.#ignore('that is a node of this cluster');
      else if (this.#hasHadPeers || !isAlone(replica)) this.#withPeers(replica);
      else this.#obey(replica);
    } else if (this.#line !== '' && isAlone(replica)) this.#reportOverride(replica);
    this.isPending = false;
  }

  #reportOverride({ keyspace }: Replica): void {
    const state = followState(keyspace);
    if (state !== null && sourceName(state) === nameIn(this.#line)) return;
    const role = state === null ? 'a primary' : `a replica of ${sourceName(state)}`;
    this.#ignore(`this server has since been made ${role}. The command REPLICAOF changes that`);
  }

  #namesMember(): boolean {
    const source = parseSource(this.#line);
    return source !== null && memberAt(this.#host, source) !== null;
  }

  /** Only a cluster that is still empty follows its first line. */
  #withPeers(replica: Replica): void {
    const { keyspace } = replica;
    const state = followState(keyspace);
    if (this.#line === '') return;
    const isFirst = notedLine(keyspace) === '';
    if (isFirst && state === null && keyspace.size === 0) {
      this.#obey(replica);
      return;
    }
    if (state === null || sourceName(state) !== nameIn(this.#line))
      this.#ignore('the cluster has several nodes and is not new. Send the command REPLICAOF');
    if (isFirst) this.#note(replica);
  }

  #obey(replica: Replica): void {
    const { keyspace, appender } = replica;
    const { logger } = this.#host;
    const source = parseSource(this.#line);
    const state = followState(keyspace);
    if (source !== null) {
      logger.notice(`Following ${sourceName(source)}, as replicaof says`);
      appender.own(followArgs({ kind: 'follow', ...source }));
    } else if (state !== null && sourceName(state) === nameIn(notedLine(keyspace))) {
      logger.warning(`Stopped following ${sourceName(state)}, because replicaof was removed`);
      appender.own(followArgs({ kind: 'promote', isForced: true, attempt: state.attempt }));
    }
    this.#note(replica);
  }

  #note(replica: Replica): void {
    replica.appender.own(followArgs({ kind: 'line', line: this.#line }));
    replica.touch();
  }

  #ignore(why: string): void {
    if (!this.#hasWarned) this.#host.logger.warning(`replicaof ${this.#line} is ignored: ${why}`);
    this.#hasWarned = true;
  }
}

function isAlone({ raft }: Replica): boolean {
  return raft.configuration.members.length === 1;
}

function nameIn(line: string): string {
  return line.replace(' ', ':');
}
