import type { Answer } from '../../../server/status/questions.ts';
import type { HttpHost } from '../host.ts';
import type { Route } from '../route.ts';
import { DataRequest, type Dialogue, RequestError } from './dialogue.ts';
import type { Excerpt, ExcerptLimits } from './excerpts.ts';
import { searchIndex } from './index-search.ts';
import { listIndexes, readIndex } from './indexes.ts';
import { EDITS } from './key-edits.ts';
import { biggestKeys, scanKeys } from './key-list.ts';
import { keyPrefixes } from './key-prefixes.ts';
import { readKey } from './key-value.ts';
import { runPrompt } from './prompt.ts';
import { listConsumerGroups, listConsumers, listPending } from './stream-groups.ts';
import { UserConnection } from './user-connection.ts';
import { listUsers } from './users.ts';

const PAGE_LIMITS: ExcerptLimits = { items: 200_000, bytes: 2 * 1024 * 1024 };
const PROMPT_LIMITS: ExcerptLimits = { items: 2000, bytes: 256 * 1024 };
/** Requests at once. Blocking commands must leave room in the HTTP port for metrics and status. */
const MAX_DIALOGUES = 32;

type Handler = (request: DataRequest) => Dialogue<unknown>;

/** The routes that run commands as the request's user. Those with keys use POST: a name may not fit a URL. */
export function dataRoutes(server: HttpHost): [string, Route][] {
  let running = 0;
  const route = (takes: readonly string[], handler: Handler, limits = PAGE_LIMITS): Route => ({
    method: 'POST',
    permission: null,
    takes,
    run: (call, done) => {
      if (running >= MAX_DIALOGUES) {
        done({
          status: 503,
          error: `${MAX_DIALOGUES} requests are running commands. Try again later`,
        });
        return;
      }
      const connection = new UserConnection(server, call.user, call.remote, limits);
      running++;
      drive(new DataRequest(server, connection, call), handler, (answer) => {
        running--;
        connection.close();
        done(answer);
      });
    },
  });
  const filters = ['db', 'pattern', 'type', 'cursor'];
  return [
    ['keys/scan', route(filters, scanKeys)],
    ['keys/biggest', route(filters, biggestKeys)],
    ['keys/prefixes', route([...filters, 'prefix', 'separator'], keyPrefixes)],
    ['keys/read', route(['db', 'key', 'cursor'], readKey)],
    ['keys/groups', route(['db', 'key'], listConsumerGroups)],
    ['keys/consumers', route(['db', 'key', 'name'], listConsumers)],
    ['keys/pending', route(['db', 'key', 'name', 'consumer', 'cursor'], listPending)],
    ...EDITS.map(([name, takes, edit]): [string, Route] => [
      `keys/${name}`,
      route(['db', 'key', ...takes], edit),
    ]),
    ['indexes/list', route([], listIndexes)],
    ['indexes/read', route(['index'], readIndex)],
    ['indexes/search', route(['index', 'query', 'options', 'cursor'], searchIndex)],
    ['command', route(['db', 'command'], runPrompt, PROMPT_LIMITS)],
    ['users', { ...route(['search'], listUsers), method: 'GET' }],
  ];
}

function* inDatabase(request: DataRequest, handler: Handler): Dialogue<unknown> {
  const { session } = request.connection;
  if (session !== null) {
    session.name = 'balsa-console';
    // Looking at a key must not save it from eviction.
    session.noTouch = true;
  }
  const db = Number(request.parameters['db'] ?? 0);
  if (db !== 0) yield* request.one('select', `${db}`);
  return yield* handler(request);
}

function drive(request: DataRequest, handler: Handler, done: (answer: Answer) => void): void {
  const dialogue = inDatabase(request, handler);
  const resume = (replies: readonly Excerpt[]): void => {
    let step: ReturnType<typeof dialogue.next>;
    try {
      step = dialogue.next(replies);
    } catch (error) {
      done(failure(request.server, error));
      return;
    }
    if (step.done) done({ status: 200, value: step.value });
    else request.connection.send(step.value, resume);
  };
  // Not within the HTTP port's `try`: a command that fails half way must stop the process.
  request.server.world.timers.turnEnd(() => resume([]));
}

function failure({ logger }: HttpHost, error: unknown): Answer {
  if (error instanceof RequestError) return { status: error.code, error: error.message };
  if (!(error instanceof Error) || error.name === 'AssertionError') throw error;
  logger.bug('the HTTP port', error);
  return { status: 500, error: 'Internal error, see the log of this node' };
}
