import { GROUP_DIGITS } from '../../commands/cluster/layout.ts';
import { type Gathered, OLDER_RELEASE_TEXT } from '../../server/standalone/all-nodes.ts';
import type { Answer } from '../../server/status/questions.ts';
import type { HttpHost } from './host.ts';
import { denial } from './permissions.ts';
import { type Call, type Done, parameterProblem, type Route } from './route.ts';

const KIND = 'http';
/** Milliseconds to wait for another group: less than the console waits for this node. */
const TIMEOUTS = { GET: 3500, POST: 10_000 } as const;

interface Relayed {
  readonly name: string;
  readonly call: Call;
}

/** Runs a request on a node of another group, for a client that can reach only this node. */
export class GroupRelay {
  readonly #server: HttpHost;
  readonly #routes: Map<string, Route> = new Map();

  constructor(server: HttpHost) {
    this.#server = server;
    server.standalone.nodes.serve<Relayed>(KIND, {
      body: 'relayedCall',
      value: 'answer',
      serve: (body, done) => this.#serve(body, done),
    });
  }

  /** The same route with the parameter `group`. */
  offer(name: string, route: Route): [string, Route] {
    this.#routes.set(name, route);
    const run: Route['run'] = (given, done) => {
      const { groups, node } = this.#server;
      const own = groups.store.view?.state.self ?? node.member?.clusterId;
      const { group, ...parameters } = given.parameters;
      const call = { ...given, parameters };
      if (group === undefined || group === own) route.run(call, done);
      else this.#send(group, route, { name, call }, done);
    };
    return [name, { ...route, takes: [...route.takes, 'group'], run }];
  }

  #send(group: string, { method, takes }: Route, body: Relayed, done: Done): void {
    const { groups, standalone, world } = this.#server;
    if (!standalone.nodes.otherGroups.includes(group)) {
      done({
        status: 404,
        error: `Group ${group} is not in this cluster, or has users of its own`,
      });
      return;
    }
    const naming = takes.includes('node') ? 'node' : 'to';
    const named = body.call.parameters[naming];
    if (method === 'POST' && named === undefined) {
      done({ status: 400, error: `An action in another group needs the parameter '${naming}'` });
      return;
    }
    const leader = groups.store.view?.group(group)?.nodes[0]?.name.slice(GROUP_DIGITS) ?? '';
    const id = named === undefined ? Number.parseInt(leader, 16) : Number(named);
    let isOver = false;
    const finish: Done = (answer) => {
      timer.cancel();
      if (!isOver) done(answer);
      isOver = true;
    };
    const doubt = method === 'POST' ? '. The request may still take effect' : '';
    const timer = world.timers.after(TIMEOUTS[method], () =>
      finish({ status: 503, error: `That group has no leader, or cannot be reached${doubt}` }),
    );
    // The id 0 would ask all members.
    if (!id) finish(answerIn([]));
    else
      standalone.nodes.askOne({ group, id }, { kind: KIND, body }, (all) => finish(answerIn(all)));
  }

  #serve({ name, call }: Relayed, done: Done): void {
    const server = this.#server;
    const route = this.#routes.get(name);
    if (route === undefined) {
      done({ status: 409, error: 'That node runs an older release' });
      return;
    }
    const denied = denial(server, call.user, route.permission);
    const problem = parameterProblem(route, call.parameters);
    if (denied !== null) done({ status: 403, error: denied });
    else if (problem !== null) done({ status: 400, error: problem });
    else if (route.permission === 'transfer' && server.node.replica?.isLeader === true) {
      // A call to a group is repeated when its leader changes, which is what a transfer does.
      done({ status: 200, value: { leaderId: server.status.peers.self } });
    } else route.run(call, done);
  }
}

function answerIn(answers: Gathered): Answer {
  if (!('text' in answers)) {
    const error = 'That node is unreachable, or no data member of that group';
    return (answers[0]?.value as Answer | undefined) ?? { status: 503, error };
  }
  if (!answers.text.includes(OLDER_RELEASE_TEXT)) return { status: 503, error: answers.text };
  return { status: 409, error: 'That node has no http-port, or its group runs an older release' };
}
