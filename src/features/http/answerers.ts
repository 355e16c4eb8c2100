import type { Reply } from '../../resp/reply.ts';
import type { Answerer, Question } from '../../server/status/questions.ts';
import type { CommandView } from '../../status/api-data-types.ts';
import type {
  ClientView,
  Listing,
  Permission,
  SettingView,
  SlowCommandView,
} from '../../status/api-types.ts';
import { type History, INTERVALS } from './history.ts';
import type { HttpHost } from './host.ts';
import { denial, readable } from './permissions.ts';
import type { Done } from './route.ts';

/** Of one listing; `search` finds the others. */
const MAX_ITEMS = 500;

/** Lets this node answer the API's questions, whichever member of its group has the client. */
export function addAnswerers(server: HttpHost, history: History): void {
  // The asking node has checked too, but it may lag.
  const add = (kind: string, permission: Permission, answerer: Answerer): void => {
    server.status.answerers.set(kind, (question, done) => {
      const error = denial(server, question.user, permission);
      if (error === null) answerer(question, done);
      else done({ status: 403, error });
    });
  };
  const lists = <T>(all: () => readonly T[], text: (item: T) => string): Answerer => {
    return ({ parameters }, done) =>
      done({ status: 200, value: listing(all(), text, parameters['search'] ?? '') });
  };
  const slow = (one: SlowCommandView): string =>
    `${one.words.join(' ')} ${one.client} ${one.clientName}`;
  const client = (one: ClientView): string =>
    `${one.address} ${one.name} ${one.user} ${one.library} ${one.lastCommand}`;
  const setting = ({ name, value }: SettingView): string => `${name} ${value}`;
  add(
    'slowlog',
    'slowlog',
    lists(() => slowCommands(server), slow),
  );
  add(
    'clients',
    'clients',
    lists(() => clients(server), client),
  );
  add(
    'config',
    'config',
    lists(() => settings(server), setting),
  );
  add(
    'commands',
    'status',
    lists(
      () => commands(server),
      ({ name }) => name,
    ),
  );
  // It tells no more than the node's status, and other groups ask without a user.
  server.status.answerers.set('stats', ({ parameters }, done) => {
    const { interval = '1sec', from = 0, to = Number.POSITIVE_INFINITY } = parameters;
    const value = history.points(INTERVALS.get(interval) ?? 0, Number(from), Number(to));
    done({ status: 200, value });
  });
  add('transfer', 'transfer', (question, done) => transfer(server, question, done));
  add('snapshot', 'snapshot', (question, done) => snapshot(server, question, done));
}

function listing<T>(all: readonly T[], text: (item: T) => string, search: string): Listing<T> {
  const wanted = search.toLowerCase();
  const found = wanted === '' ? all : all.filter((one) => text(one).toLowerCase().includes(wanted));
  return { total: found.length, items: found.slice(0, MAX_ITEMS) };
}

function slowCommands({ statistics }: HttpHost): SlowCommandView[] {
  return statistics.observer.slowLog.commands.map((line) => ({
    id: line.id,
    time: line.time * 1000,
    microseconds: line.amount,
    words: line.words.map(readable),
    client: line.address,
    clientName: line.clientName,
  }));
}

/** Those that have taken the most time first. */
function commands({ statistics, settings }: HttpHost): CommandView[] {
  const all = [...statistics.observer.commands()].map(([name, time]) => {
    const { calls, failed, rejected, total } = time;
    const distribution = settings.latencyTracking ? time.distribution() : null;
    const [p50 = null, p99 = null] = [50, 99].map((percent) => distribution?.percentile(percent));
    return { name, calls, failed, rejected, microseconds: Math.round(total), p50, p99 };
  });
  return all.sort((a, b) => b.microseconds - a.microseconds);
}

function clients(server: HttpHost): ClientView[] {
  return server.clients.facts().map((client) => ({
    id: client.id,
    address: client.address,
    name: client.name,
    user: readable(client.user),
    library: `${client.libraryName} ${client.libraryVersion}`.trim(),
    db: client.db,
    ageSeconds: client.ageSeconds,
    idleSeconds: client.idleSeconds,
    flags: client.flags,
    lastCommand: client.lastCommand,
    commands: client.totalCommands,
    bufferBytes: client.queryBuffer + client.outputBuffer,
  }));
}

function settings({ status, config }: HttpHost): SettingView[] {
  return status
    .settings()
    .map(([name, value]) => ({ name, value: readable(value), isChosen: config.isChosen(name) }))
    .sort((a, b) => Number(b.isChosen) - Number(a.isChosen) || (a.name < b.name ? -1 : 1));
}

function note({ status }: HttpHost, { user, from }: Question, command: string): void {
  status.timeline.add('command', command, { author: `${readable(user)} at ${from}, over HTTP` });
}

function transfer(server: HttpHost, question: Question, done: Done): void {
  const { to } = question.parameters;
  const finish = (reply: Reply): void => {
    const text = typeof reply === 'object' && reply !== null && 'text' in reply ? reply.text : '';
    if (text === 'OK') done({ status: 200, value: { leaderId: server.node.replica?.leader } });
    else done({ status: 409, error: String(text).replace(/^ERR /, 'No transfer: ') });
  };
  const refusal = server.admin.stateError();
  if (refusal !== null) {
    finish(refusal);
    return;
  }
  note(server, question, `RAFT.TRANSFER_LEADER ${to ?? ''}`.trim());
  server.admin.transferLeader(Number(to ?? 0), finish);
}

/** Like BGSAVE, it does not wait: the timeline tells the outcome. */
function snapshot(server: HttpHost, question: Question, done: Done): void {
  const refusal = server.admin.stateError();
  if (refusal !== null) {
    done({ status: 409, error: refusal.text });
    return;
  }
  const outcome = server.saving.isRunning ? 'running' : server.saving.save(() => {});
  if (outcome === 'blocked') {
    done({ status: 409, error: 'No snapshot: the dataset is being replaced' });
    return;
  }
  note(server, question, 'BGSAVE');
  const state = { begun: 'started', later: 'started', running: 'running', nothing: 'current' };
  done({ status: 200, value: { state: state[outcome] } });
}
