import { NO_NODE } from '../../base/ids.ts';
import { isWildcard } from '../../config/address.ts';
import type { Config } from '../../config/config.ts';
import { splitLine } from '../../config/words.ts';
import { isVoter } from '../../raft/configuration.ts';
import type { Access, OwnerReport } from '../../world/service/owner.ts';
import type { Shared } from '../node/shared.ts';

/** Tells the program that has called `start()` how to reach this node, and each change of its role. */
export function reportToOwner(
  { node, events, config }: Pick<Shared, 'node' | 'events' | 'config'>,
  report: (message: OwnerReport) => void,
): void {
  let told = { serves: false, leadsTerm: 0 };
  const check = (): void => {
    const { member } = node;
    const serves =
      member !== null &&
      node.state === 'up' &&
      (member.isLeader ? member.servesReads : member.leader !== NO_NODE) &&
      !member.keyspace.isImporting &&
      isVoter(member.raft.configuration, member.self);
    const leadsTerm = serves && member.isLeader ? member.raft.term : 0;
    if (serves === told.serves && leadsTerm === told.leadsTerm) return;
    told = { serves, leadsTerm };
    report({ kind: 'role', role: told });
  };
  events.started.add(() => report({ kind: 'access', access: accessOf(config) }));
  events.turnEnded.add(check);
  // A witness has no turns.
  events.tick.add(check);
}

function accessOf({ settings, userLines }: Config): Access {
  const bound = settings.bind.map((address) => address.replace(/^-/, ''));
  const hasLoopback = bound.some((address) => ['127.0.0.1', '*', '0.0.0.0'].includes(address));
  const [first = '127.0.0.1'] = hasLoopback ? [] : bound;
  const rules = userLines
    .map((line) => splitLine(line) ?? [])
    .find(([, name]) => name === 'default');
  const password = rules?.findLast((rule) => rule.startsWith('>'))?.slice(1);
  return { host: isWildcard(first) ? '::1' : first, password: password ?? settings.requirepass };
}
