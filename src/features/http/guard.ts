import type { HttpRequest } from '../../world/http/http.ts';
import type { PortHost } from './host.ts';

/** A name or a bracketed IPv6 address, and perhaps a port. */
const HOST_HEADER = /^(\[[0-9a-f:.]+\]|[a-z0-9_.-]+)(:\d{1,5})?$/;
const IP_ADDRESS = /^(\[.*\]|\d{1,3}(\.\d{1,3}){3})$/;

/** Why a request is refused whoever sends it; null: it may go on to the login. */
export function refusal(server: PortHost, request: HttpRequest): string | null {
  const { port, tlsPort, tlsAuthClients } = server.settings;
  if (server.listeners.isProtectedFrom(request.remote.host)) {
    return (
      'Protected mode: no password is set, so only connections over the loopback interface are ' +
      "accepted. Set a password (requirepass), or allow others with 'protected-mode no'"
    );
  }
  if (!request.isEncrypted && port === 0 && tlsPort > 0) {
    return 'This node accepts only TLS. Use https://';
  }
  if (request.isEncrypted && tlsAuthClients === 'yes' && request.certificateName === null) {
    return 'A client certificate is needed (tls-auth-clients yes)';
  }
  return hostRefusal(server, request) ?? originRefusal(request);
}

/** A page whose own name is made to resolve to this node would otherwise have the console's origin. */
function hostRefusal(server: PortHost, { headers }: HttpRequest): string | null {
  const name = HOST_HEADER.exec(headers['host']?.toLowerCase() ?? '')?.[1]?.replace(/\.$/, '');
  if (name === undefined) return 'The Host header is missing or malformed';
  if (IP_ADDRESS.test(name) || name === 'localhost') return null;
  const { httpAllowedHosts, replicaAnnounceIp } = server.settings;
  const isAllowed = [server.address().host, replicaAnnounceIp, ...httpAllowedHosts]
    .map((allowed) => allowed.toLowerCase().replace(/\.$/, ''))
    .some((allowed) =>
      allowed.startsWith('*.') ? name.endsWith(allowed.slice(1)) : allowed === name,
    );
  return isAllowed
    ? null
    : `The host name ${name} is not this node's. Add it to http-allowed-hosts`;
}

/** Browsers say which page a request comes from. Other clients send neither header. */
function originRefusal({ headers, method, path }: HttpRequest): string | null {
  const { origin, host = '', 'sec-fetch-site': site = 'none' } = headers;
  // A proxy in front may end TLS, so the scheme can differ.
  const isOwnOrigin =
    origin === undefined || origin.toLowerCase().replace(/^https?:\/\//, '') === host.toLowerCase();
  const isLink = method === 'GET' && path === '/' && headers['sec-fetch-dest'] === 'document';
  if (isOwnOrigin && (site === 'none' || site === 'same-origin' || isLink)) return null;
  return 'Requests from other web pages are refused';
}
