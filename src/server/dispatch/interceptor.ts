import type { DataCommand } from '../../commands/command.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import type { Session } from '../session/session.ts';
import type { Wait } from '../session/wait.ts';
import type { Refusal, Route } from './route.ts';
import type { Task } from './task.ts';

/**
 * A feature's say in the path of a dataset command. Interceptors are asked in the order of the features, and
 * the first answer counts. Every command passes them, so one that has nothing to do must return at once.
 * Only a pipeline's repetitions of a plain command do not (`repeats.ts`).
 */
export interface Interceptor {
  /** Returns where the command goes, or null if it goes its usual way. */
  route?(replica: Replica, session: Session, task: Task): Route | null;
  /** The same on a gateway, where the usual way is the proxy. */
  routeAtGateway?(session: Session, task: Task): Route | null;
  /** On the leader: returns why the parsed command cannot run yet, or at all. With null it runs. */
  admit?(replica: Replica, session: Session, task: Task, request: unknown): Wait | Refusal | null;
  /** Whether a follower must leave this read to its leader. `isLinearizable` is false after READONLY. */
  needsLeader?(
    replica: Replica,
    command: DataCommand,
    args: Args,
    isLinearizable: boolean,
  ): boolean;
}

export function needsLeader(
  interceptors: readonly Interceptor[],
  ...read: Parameters<Required<Interceptor>['needsLeader']>
): boolean {
  return interceptors.some((interceptor) => interceptor.needsLeader?.(...read));
}
