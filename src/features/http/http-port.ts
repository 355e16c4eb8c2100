import { addressText } from '../../base/address.ts';
import { tlsSettingsOf } from '../../base/tls-settings.ts';
import type { SessionView } from '../../status/api-types.ts';
import {
  errorResponse,
  type HttpRequest,
  type HttpResponse,
  jsonResponse,
  textResponse,
} from '../../world/http/http.ts';
import { refusal } from './guard.ts';
import type { PortHost } from './host.ts';
import { Logins } from './logins.ts';
import { denial, permissionsOf, readable } from './permissions.ts';
import { type Call, parameterProblem } from './route.ts';
import type { Site } from './site.ts';

const API = '/api/v1/';
const CHALLENGE = { 'www-authenticate': 'Basic realm="balsa", charset="UTF-8"' };
const ONLY_ON_NODES =
  'Not found. A gateway serves /livez, /readyz and /metrics. The console and the API are on the nodes';

type Respond = (response: HttpResponse) => void;

/** `http-port` opens before a node reads its files, and before a gateway reaches its cluster. */
export class HttpPort {
  readonly #server: PortHost;
  readonly #site: Site;
  readonly #logins: Logins;
  /** Before that, the server does not know its users. */
  #hasStarted = false;

  constructor(server: PortHost, site: Site) {
    this.#server = server;
    this.#site = site;
    this.#logins = new Logins(server);
    server.events.started.add(() => {
      this.#hasStarted = true;
    });
  }

  /** `ready` gets why it cannot listen, or null. */
  open(ready: (error: Error | null) => void): void {
    const { world, settings, listeners, config, events, logger } = this.#server;
    const port = settings.httpPort;
    const { tlsPort, raftSentinelPort, raftStandalonePort } = settings;
    if ([settings.port, tlsPort, raftSentinelPort, raftStandalonePort].includes(port)) {
      ready(new Error(`http-port ${port} is also another port of this node. Choose a free one`));
      return;
    }
    const listener = world.http?.listen(
      { port, hosts: listeners.hosts, tls: tlsSettingsOf(settings) },
      {
        ready: (error) => {
          if (error === null) logger.notice(`Serving HTTP on port ${port}`);
          else error.message = `http-port ${port} cannot be used: ${error.message}`;
          ready(error);
        },
        request: (request, respond) =>
          this.#safely(request, respond, () => this.#handle(request, respond)),
      },
    );
    config.onChange((name) => {
      if (name.startsWith('tls-')) listener?.useTls(tlsSettingsOf(settings));
    });
    events.closing.add(() => listener?.close());
  }

  /** A fault in a view must not stop a node. */
  #safely({ path }: HttpRequest, respond: Respond, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof Error) || error.name === 'AssertionError') throw error;
      this.#server.logger.bug('the HTTP port', error);
      respond(errorResponse(path, 500, 'Internal error, see the log of this node'));
    }
  }

  #handle(request: HttpRequest, respond: Respond): void {
    const { path, method } = request;
    const fail = (status: number, error: string): void =>
      respond(errorResponse(path, status, error));
    if (this.#site.routes === null && !['/livez', '/readyz', '/metrics'].includes(path))
      fail(404, ONLY_ON_NODES);
    else if (!this.#hasStarted) fail(503, this.#site.whyStarting());
    else if (path === '/readyz' && method === 'GET') {
      this.#site.probe((problem) =>
        respond(problem === null ? textResponse(200, 'ok') : textResponse(503, problem)),
      );
    } else {
      const refused = refusal(this.#server, request);
      if (refused !== null) fail(403, refused);
      else if (path === '/metrics' || path.startsWith(API)) this.#logIn(request, respond);
      else if (path !== '/' && !path.startsWith('/console/')) fail(404, 'Not found');
      else if (method !== 'GET') respond(wrongMethod(path, 'GET'));
      else respond({ status: 200, body: { kind: 'console', path } });
    }
  }

  #logIn(request: HttpRequest, respond: Respond): void {
    const { path, headers } = request;
    this.#logins.identify(request, (identity) => {
      if ('user' in identity) {
        this.#safely(request, respond, () => this.#serve(request, identity.user, respond));
        return;
      }
      const response = errorResponse(path, identity.status, identity.error);
      // The console has a form, and a challenge would open the browser's own.
      const challenges = identity.status === 401 && headers['x-requested-with'] === undefined;
      respond(challenges ? { ...response, headers: CHALLENGE } : response);
    });
  }

  #serve(request: HttpRequest, user: string, respond: Respond): void {
    const { path, method } = request;
    if (path === '/metrics') {
      if (method === 'GET') this.#metrics(request, user, respond);
      else respond(wrongMethod(path, 'GET'));
      return;
    }
    if (path === `${API}session`) {
      respond(this.#session(request, user));
      return;
    }
    const route = this.#site.routes?.get(path.slice(API.length));
    if (route === undefined || route.method !== method) {
      respond(route ? wrongMethod(path, route.method) : errorResponse(path, 404, 'Not found'));
      return;
    }
    const denied = denial(this.#server, user, route.permission);
    const parameters = parametersOf(request);
    if (denied !== null) respond(errorResponse(path, 403, denied));
    else if (typeof parameters === 'string') respond(errorResponse(path, 400, parameters));
    else {
      const problem = parameterProblem(route, parameters);
      if (problem !== null) respond(errorResponse(path, 400, problem));
      else {
        const { remote } = request;
        route.run({ parameters, user, remote, from: addressText(remote) }, ({ status, ...rest }) =>
          respond(jsonResponse(status, 'value' in rest ? rest.value : rest)),
        );
      }
    }
  }

  #metrics(request: HttpRequest, user: string, respond: Respond): void {
    const denied = denial(this.#server, user, 'status');
    if (denied !== null) {
      respond(textResponse(403, denied));
      return;
    }
    this.#site.scrape((read) =>
      this.#safely(request, respond, () =>
        respond({ status: 200, body: { kind: 'metrics', families: read() } }),
      ),
    );
  }

  #session(request: HttpRequest, user: string): HttpResponse {
    const { path, method, remote } = request;
    const view: SessionView = {
      user: readable(user),
      permissions: permissionsOf(this.#server, user),
    };
    if (method === 'GET') return jsonResponse(200, view);
    if (method === 'DELETE') {
      this.#logins.close(request);
      return jsonResponse(200, {});
    }
    if (method !== 'POST') return wrongMethod(path, 'GET, POST, DELETE');
    const token = this.#logins.open(request);
    if (token === null) return errorResponse(path, 400, 'A session needs Basic authentication');
    const author = `${view.user} at ${addressText(remote)}`;
    this.#server.status.timeline.add('login', 'Console login', { author });
    return jsonResponse(200, { ...view, token });
  }
}

function wrongMethod(path: string, allow: string): HttpResponse {
  return { ...errorResponse(path, 405, `Method not allowed. Use ${allow}`), headers: { allow } };
}

/** Of the query, or for POST of the body; or what is wrong with them. */
function parametersOf({ method, query, body, headers }: HttpRequest): Call['parameters'] | string {
  if (method === 'GET') return query;
  // No form can send this type, and another page's script only after a preflight, which fails.
  const isJson = /^application\/json\s*(;|$)/i.test(headers['content-type'] ?? '');
  if (!isJson) return 'POST needs Content-Type: application/json';
  if (Object.keys(query).length > 0) return 'POST takes its parameters in the body';
  try {
    const given: unknown = JSON.parse(body || '{}');
    if (typeof given === 'object' && given !== null && !Array.isArray(given)) {
      const text = (value: unknown): string =>
        typeof value === 'string' ? value : JSON.stringify(value);
      return Object.fromEntries(Object.entries(given).map(([name, value]) => [name, text(value)]));
    }
  } catch {
    // The same message serves.
  }
  return 'The body must be a JSON object';
}
