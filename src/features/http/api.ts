import { addressText } from '../../base/address.ts';
import type { PeerQuestions } from '../../server/status/peer-questions.ts';
import type { Answer, Question } from '../../server/status/questions.ts';
import type { Permission, StatsView } from '../../status/api-types.ts';
import { pointOf, type Sample } from '../../status/samples.ts';
import { ClusterHealth } from './cluster-health.ts';
import { ClusterStats } from './cluster-stats.ts';
import { commandDocs } from './command-docs.ts';
import { dataRoutes } from './data/routes.ts';
import { EventArchive } from './event-archive.ts';
import { GroupRelay } from './group-relay.ts';
import type { HttpHost } from './host.ts';
import { OtherGroups } from './other-groups.ts';
import { denial } from './permissions.ts';
import type { Call, Done, Route } from './route.ts';

/** Milliseconds to wait for all members, and for one that was named. */
const GATHER_MS = 300;
const ASK_MS = 10_000;

/** The routes below `/api/v1`. */
export class Api {
  readonly health: ClusterHealth;
  readonly routes: ReadonlyMap<string, Route>;
  readonly #server: HttpHost;
  readonly #peers: PeerQuestions;
  readonly #archive: EventArchive;

  constructor(server: HttpHost, peers: PeerQuestions) {
    this.#server = server;
    this.#peers = peers;
    this.#archive = new EventArchive(server, peers);
    const others = new OtherGroups(server);
    const health = new ClusterHealth(server, peers, others);
    this.health = health;
    const stats = new ClusterStats(server, peers, others);
    const route =
      (method: Route['method']) =>
      (permission: Permission, takes: readonly string[], run: Route['run']): Route => {
        return { method, permission, takes, run };
      };
    const [get, post] = [route('GET'), route('POST')];
    const asks = (kind: string): Route['run'] => {
      return (call, done) => this.#askOne({ ...call, kind }, done);
    };
    const relay = new GroupRelay(server);
    const times = ['interval', 'from', 'to'];
    this.routes = new Map([
      [
        'cluster',
        get('status', [], (_, done) => health.view((value) => done({ status: 200, value }))),
      ],
      relay.offer('node', get('status', ['node'], asks('node'))),
      relay.offer(
        'events',
        get('status', [], (call, done) => this.#events(call, done)),
      ),
      relay.offer(
        'stats',
        get('status', ['node', ...times], (call, done) => this.#stats(call, done)),
      ),
      [
        'cluster/stats',
        get('status', ['group', 'db', ...times], (call, done) => stats.view(call.parameters, done)),
      ],
      relay.offer('slowlog', get('slowlog', ['node', 'search'], asks('slowlog'))),
      relay.offer('clients', get('clients', ['node', 'search'], asks('clients'))),
      relay.offer('config', get('config', ['node', 'search'], asks('config'))),
      relay.offer('commands', get('status', ['node', 'search'], asks('commands'))),
      relay.offer(
        'transfer-leader',
        post('transfer', ['to'], (call, done) => this.#transfer(call, done)),
      ),
      relay.offer('snapshot', post('snapshot', ['node'], asks('snapshot'))),
      [
        'command/docs',
        get('docs', [], (_, done) =>
          done({ status: 200, value: { items: commandDocs(server.table) } }),
        ),
      ],
      ...dataRoutes(server),
    ]);
  }

  #unknown(id: string | undefined): Answer | null {
    if (id === undefined || this.#peers.members.includes(Number(id))) return null;
    return { status: 404, error: `Node ${id} is not a member of this node's group` };
  }

  #askOne(question: Question, done: Done): void {
    const { node } = question.parameters;
    const unknown = this.#unknown(node);
    if (unknown !== null) done(unknown);
    else this.#peers.ask(Number(node ?? this.#peers.self), question, ASK_MS, done);
  }

  #transfer(call: Call, done: Done): void {
    const leader = this.#server.node.member?.leader ?? 0;
    const unknown = this.#unknown(call.parameters['to']);
    if (leader === 0) done({ status: 503, error: 'No transfer: there is no leader' });
    else if (unknown !== null) done(unknown);
    else this.#peers.ask(leader, { ...call, kind: 'transfer' }, ASK_MS, done);
  }

  #events({ user }: Call, done: Done): void {
    this.#archive.list((events) => {
      const seesAll = denial(this.#server, user, 'audit') === null;
      const items = events.filter(({ author }) => seesAll || author === null);
      done({ status: 200, value: { items } });
    });
  }

  #stats(call: Call, done: Done): void {
    const { node } = call.parameters;
    const unknown = this.#unknown(node);
    if (unknown !== null) {
      done(unknown);
      return;
    }
    const ids = node === undefined ? this.#peers.members : [Number(node)];
    const timeout = node === undefined ? GATHER_MS : ASK_MS;
    this.#peers.askAll(ids, { ...call, kind: 'stats' }, timeout, (answers) => {
      const server = this.#server;
      const members = server.node.member?.raft.configuration.members ?? [];
      const nodes = [...answers].flatMap(([id, answer]) => {
        if (answer.status !== 200) return [];
        const address = addressText(members.find((one) => one.id === id) ?? server.address());
        return [{ id, address, points: (answer.value as Sample[]).map(pointOf) }];
      });
      const value: StatsView = { nodes };
      const [first] = answers.values();
      done(nodes.length === 0 && first !== undefined ? first : { status: 200, value });
    });
  }
}
