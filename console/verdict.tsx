import { h, type VNode } from 'preact';
import type { ClusterView, Level } from '../src/status/api-types.ts';
import { plural } from './format.ts';
import { shortener } from './names.ts';

export interface Verdict {
  readonly level: Level;
  /** For the page's header. */
  readonly label: string;
  readonly headline: string;
  readonly detail: string;
}

const ON_A_MAJORITY =
  'Every acknowledged write is synced to the disks of a majority of the voters.';

/** Is the data safe, and how many more failures can the cluster take? */
export function verdictOf(cluster: ClusterView): Verdict {
  const { level, groups, failuresTolerated, isAvailable, isDurable } = cluster;
  const say = (label: string, headline: string, detail: string, at = level): Verdict => {
    return { level: at, label, headline, detail };
  };
  const worrying = level === 'critical' ? level : 'warning';
  if (groups.some(({ isOwn, voters }) => isOwn && voters === 0)) {
    const detail = 'Set raft.peers on all nodes, or send RAFT.CLUSTER INIT or JOIN.';
    return say('No cluster', 'This node is not in a cluster yet', detail);
  }
  if (
    groups.every((group) => group.failuresTolerated !== null || !group.hasAnswered) &&
    failuresTolerated === null
  ) {
    const detail =
      'Its slots are not served until it has a leader that this node reaches. The other groups go on.';
    return say('Group down', 'A group does not answer', detail);
  }
  if (failuresTolerated === null) {
    const where = groups.length > 1 ? ' in a group' : '';
    const detail =
      'Commands fail on the nodes that this one reaches. Some writes may be only on the missing ' +
      'nodes: keep their disks, and start them again.';
    return say('No majority', `No majority${where}`, detail);
  }
  if (!isDurable) {
    return say('At risk', 'Acknowledged writes are at risk', 'See the problems below.', worrying);
  }
  if (!isAvailable) return say('Electing', 'Your data is safe. Electing a leader', ON_A_MAJORITY);
  if (!cluster.acceptsWrites) {
    const label = level === 'critical' ? 'Writes fail' : 'Read-only';
    return say(label, 'Writes are refused or held', 'See the problems below.');
  }
  if (groups.some(({ voters }) => voters === 1)) {
    const detail =
      'Writes are synced, but that disk is the only copy. Three nodes survive a failure.';
    return say('One copy', 'Data is on a single node', detail, worrying);
  }
  if (failuresTolerated === 0) {
    const headline = 'Your data is safe, but the next failure can stop the cluster';
    return say('Degraded', headline, ON_A_MAJORITY, worrying);
  }
  const label = level === 'ok' ? 'Healthy' : plural(cluster.problems.length, 'problem');
  return say(label, 'Your data is safe', ON_A_MAJORITY);
}

export function VerdictCard({ cluster }: { readonly cluster: ClusterView }): VNode {
  const { level, headline, detail } = verdictOf(cluster);
  const spare = cluster.failuresTolerated;
  return (
    <section class={`card verdict ${level}`} aria-label="Health">
      <div role="status">
        <h1>{headline}</h1>
        <p>{detail}</p>
      </div>
      {spare !== null && (
        <p class="spare">
          <strong>{spare}</strong> more {spare === 1 ? 'node' : 'nodes'} may fail
        </p>
      )}
      {cluster.problems.length > 0 && (
        <ul class="problems">
          {cluster.problems.map(({ level, text }) => (
            <li key={text} class={level}>
              {shortener(cluster)(text)}
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
