interface Address {
  readonly host: string;
  readonly port: number;
}

/** Maximum bytes of a DNS name. */
export const MAX_HOST_BYTES = 255;
const MAX_PORT = 65535;

/**
 * `host:port` as commands take it: split at the last colon, so that an IPv6 address may have brackets but
 * needs none. The host is cut to 255 bytes and may be empty. Undefined without a port from 1 to 65535.
 */
export function splitAddress(text: string): Address | undefined {
  const [, host = '', digits = '0'] = /^(.*):(\d{1,5})$/s.exec(text) ?? [];
  const port = Number(digits);
  if (port < 1 || port > MAX_PORT) return undefined;
  return { host: host.replace(/^\[(.*)\]$/, '$1').slice(0, MAX_HOST_BYTES), port };
}

/** The same for settings and options, but null for a URL, an empty or long host, spaces and leading zeros. */
export function parseAddress(text: string): Address | null {
  const { host = '', port = 0 } = splitAddress(text) ?? {};
  const isExact = text === `${host}:${port}` || text === `[${host}]:${port}`;
  return isExact && /^\S+$/.test(host) && !host.includes('://') ? { host, port } : null;
}

/** An IPv6 host gets brackets. */
export function addressText({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Whether `host` means all addresses of a machine: good to listen on, but not to connect to. */
export function isUnspecified(host: string): boolean {
  return ['', '*', '0', '0.0.0.0'].includes(host) || /^[0:]+$/.test(host);
}
