import type { PeerQuestions } from '../../server/status/peer-questions.ts';
import type { HttpHost } from './host.ts';

/** Milliseconds for the leader's answer, and then to apply what it names; within a probe's time. */
const ASK_MS = 250;
const APPLY_MS = 350;
const LOOK_MS = 10;

/**
 * `done` gets why this node is not ready, or null. A follower is told only of commits that it has
 * the entries of, so it asks the leader how far behind it is. Without an answer its own view counts.
 */
export function probeReadiness(
  server: HttpHost,
  peers: PeerQuestions,
  done: (problem: string | null) => void,
): void {
  const { readiness } = server.status;
  const { member: replica } = server.node;
  const { problem } = readiness;
  if (problem !== null || replica === null || replica.isLeader) {
    done(problem);
    return;
  }
  const question = { kind: 'commit', parameters: {}, user: '', from: '' };
  peers.ask(replica.leader, question, ASK_MS, (answer) => {
    const commit = answer.status === 200 ? Number(answer.value) : 0;
    const end = server.now() + APPLY_MS;
    const look = (): void => {
      if (replica.applied >= commit) done(readiness.problem);
      else if (server.now() < end) server.world.timers.after(LOOK_MS, look);
      else done(`catching up: applied entry ${replica.applied} of ${commit}`);
    };
    look();
  });
}
