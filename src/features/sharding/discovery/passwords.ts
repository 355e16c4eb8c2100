import type { Settings } from '../../../config/settings.ts';
import type { Shared } from '../../../server/node/shared.ts';
import { listText, shortId } from '../../../status/problems.ts';
import type { Alarm } from '../../../status/types.ts';
import { isSameProof, proofOf } from '../../../world/proof.ts';
import type { PasswordProofs } from '../messages.ts';

/** For so many intervals of exchange a difference is reported. One that lasts is found again in each. */
const MEMORY_INTERVALS = 3;
const LOGIN_REFUSED = /^(WRONGPASS|NOAUTH|ERR AUTH)\b/;

/**
 * Finds passwords that differ between groups. Groups share no secret under which a fingerprint could be
 * shown in a status. So a leader sends proofs with its slot map, to servers that it has logged in to.
 */
export class Passwords {
  readonly #host: Pick<Shared, 'settings' | 'now'>;
  /** By the id of a group in the slot map. */
  readonly #differences: Map<string, { readonly name: string; readonly until: number }> = new Map();

  constructor(host: Pick<Shared, 'settings' | 'now'>) {
    this.#host = host;
  }

  proofs(group: string): PasswordProofs {
    const { raftClusterPassword, requirepass } = this.#host.settings;
    return {
      group,
      ofNodes: proofOf(`passwords ${group}`, raftClusterPassword),
      ofClients: proofOf(`passwords ${group} ${raftClusterPassword}`, requirepass),
    };
  }

  compare({ group, ofNodes, ofClients }: PasswordProofs): void {
    const own = this.proofs(group);
    if (!isSameProof(ofNodes, own.ofNodes)) this.#note(group, 'raft.cluster-password');
    else if (!isSameProof(ofClients, own.ofClients)) this.#note(group, 'requirepass');
    else this.#differences.delete(group);
  }

  /** A call of this group has failed with this error. */
  callFailed(group: string, error: string): void {
    if (LOGIN_REFUSED.test(error)) this.#note(group, loginSetting(this.#host.settings));
  }

  #note(group: string, name: string): void {
    const memory = MEMORY_INTERVALS * this.#host.settings.raftShardgroupUpdateInterval;
    this.#differences.set(group, { name, until: this.#host.now() + memory });
  }

  get alarms(): Alarm[] {
    const current = [...this.#differences].filter(([, { until }]) => this.#host.now() < until);
    return [...new Set(current.map(([, { name }]) => name))].map((name) => {
      const groups = current.filter(([, one]) => one.name === name).map(([id]) => shortId(id));
      const text = `has found that ${name} differs between its group and group ${listText(groups)}. Set one value on all nodes`;
      return { code: 'settings-differ', text };
    });
  }
}

/** A node without `raft.cluster-password` cannot tell whether the other group asks for one. */
function loginSetting({ raftClusterPassword, masterauth }: Settings): string {
  if (raftClusterPassword !== '') return 'raft.cluster-password';
  return `${masterauth === '' ? 'requirepass' : 'masterauth'} or raft.cluster-password`;
}
