import { fanOut } from '../../client/fan-out.ts';
import type { PeerQuestions } from '../../server/status/peer-questions.ts';
import type { Answer, Question } from '../../server/status/questions.ts';
import type { ClusterStatsView } from '../../status/api-types.ts';
import { byDatabase, ofCluster, ofGroup, pointOf, type Sample } from '../../status/samples.ts';
import type { HttpHost } from './host.ts';
import type { OtherGroups } from './other-groups.ts';

/** Milliseconds to wait for the members of this group. */
const GATHER_MS = 300;

type Parameters = Question['parameters'];
/** A group's samples, or why there are none. */
type Result = readonly Sample[] | string;

/** Series of the whole cluster, of its groups, and of its databases. */
export class ClusterStats {
  readonly #server: HttpHost;
  readonly #peers: PeerQuestions;
  readonly #others: OtherGroups;

  constructor(server: HttpHost, peers: PeerQuestions, others: OtherGroups) {
    this.#server = server;
    this.#peers = peers;
    this.#others = others;
    server.status.answerers.set('group-stats', ({ parameters }, done) =>
      this.#ownGroup(parameters, (value) => done({ status: 200, value })),
    );
  }

  /** `group` among the parameters limits it to that group, and `db` its databases to that one. */
  view(parameters: Parameters, done: (answer: Answer) => void): void {
    const { groups, status } = this.#server;
    const state = groups.store.view?.state;
    const self = state?.self ?? status.read().raft?.clusterId ?? '';
    const active = (state?.groups ?? []).filter((group) => group.status === 'active');
    const all = [...new Set([self, ...active.map(({ id }) => id)])].sort();
    const { group, db } = parameters;
    const ids = all.filter((id) => group === undefined || id === group);
    const ask = (id: string, take: (result: Result) => void): void => {
      if (id === self) this.#ownGroup(parameters, take);
      else this.#others.samples(id, parameters, take);
    };
    if (ids.length === 0) done({ status: 404, error: `Group ${group} is not in this cluster` });
    else fanOut(ids, ask, (results) => done({ status: 200, value: viewOf(ids, results, db) }));
  }

  #ownGroup(parameters: Parameters, done: (samples: Sample[]) => void): void {
    const question = { kind: 'stats', parameters, user: '', from: '' };
    this.#peers.askAll(this.#peers.members, question, GATHER_MS, (answers) => {
      const members = [...answers.values()].flatMap((answer) =>
        answer.status === 200 ? [answer.value as Sample[]] : [],
      );
      done(ofGroup(members));
    });
  }
}

function viewOf(
  ids: readonly string[],
  results: ReadonlyMap<string, Result>,
  db: string | undefined,
): ClusterStatsView {
  const groups: { id: string; samples: readonly Sample[] }[] = [];
  const missing: { id: string; error: string }[] = [];
  for (const id of ids) {
    const result = results.get(id) ?? [];
    if (typeof result === 'string') missing.push({ id, error: result });
    else groups.push({ id, samples: result });
  }
  const whole = ofCluster(groups.map(({ samples }) => samples));
  return {
    points: whole.map(pointOf),
    groups: groups.map(({ id, samples }) => ({ id, points: samples.map(pointOf) })),
    databases: byDatabase(whole).filter(({ id }) => db === undefined || id === Number(db)),
    missing,
  };
}
