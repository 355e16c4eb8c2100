import { isUnspecified, MAX_HOST_BYTES, parseAddress } from '../base/address.ts';
import { ALL_EVENTS } from '../commands/events.ts';
import { SUBKEY_CHANNELS } from '../commands/pubsub/subkey-events.ts';
import { SLOTS } from '../slots/key-slot.ts';
import type { SlotRange } from '../slots/ranges.ts';
import type { StringFormat } from './parameter.ts';

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** Hash slots `first` to `last`, both included. */
/** In the order in which CONFIG GET shows them. `a` is that of arrays, so it has no events here. */
const EVENT_CLASSES = `${ALL_EVENTS}anocKEm${SUBKEY_CHANNELS}`;
const MAX_PEERS = 64;
/** A name or an IPv4 address, or an IPv6 address with an optional zone. */
const HOST = /^([\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]*(%[\w.-]+)?)$/i;

/** Also null for an address that means all of a machine: other nodes cannot connect to it. */
export function parseReachable(text: string): HostPort | null {
  const address = parseAddress(text);
  return address === null || isUnspecified(address.host) ? null : address;
}

/** Addresses separated by commas or white space. Null if one is invalid or repeated. */
export function parsePeers(text: string): HostPort[] | null {
  const peers: HostPort[] = [];
  for (const word of text.match(/[^\s,]+/g) ?? []) {
    const peer = parseReachable(word);
    if (peer === null || !HOST.test(peer.host) || peers.length === MAX_PEERS) return null;
    if (peers.some(({ host, port }) => host === peer.host && port === peer.port)) return null;
    peers.push(peer);
  }
  return peers;
}

/**
 * The ranges of `n`, `a:b`, or several of these separated by commas, in their order; none for an
 * empty text. Null if the form is wrong, or a slot is outside 0..16383 or named twice.
 */
export function parseSlotConfig(text: string): readonly SlotRange[] | null {
  if (text === '') return [];
  const ranges: SlotRange[] = [];
  for (const part of text.split(',')) {
    const match = /^(\d{1,5})(?::(\d{1,5}))?$/.exec(part);
    if (match === null) return null;
    const first = Number(match[1]);
    const last = match[2] === undefined ? first : Number(match[2]);
    if (first > last || last >= SLOTS) return null;
    if (ranges.some((other) => first <= other.last && other.first <= last)) return null;
    ranges.push({ first, last });
  }
  return ranges;
}

/** Classes of events, each once; `A` in place of those that it stands for. Null if one is unknown. */
export function parseEventClasses(text: string): string | null {
  const given = text.replaceAll('A', ALL_EVENTS);
  if ([...given].some((one) => !EVENT_CLASSES.includes(one))) return null;
  const classes = [...EVENT_CLASSES].filter((one) => given.includes(one)).join('');
  return classes.replace(`${ALL_EVENTS}a`, 'A').replace(ALL_EVENTS, 'A');
}

/** A group of the directory, and the role that its members get. */
export interface GroupRole {
  readonly group: string;
  readonly role: string;
}

/**
 * Reads `group role; group role`. Names of groups may hold blanks, those of roles may not. Null if the form
 * is wrong.
 */
export function parseGroupRoles(text: string): readonly GroupRole[] | null {
  const pairs = text.split(';').map((pair) => pair.replace(/^[ \t]+|[ \t]+$/g, ''));
  if (pairs.every((pair) => pair === '')) return [];
  const found: GroupRole[] = [];
  for (const pair of pairs.filter((one) => one !== '')) {
    // Texts are bytes here, and some that JavaScript takes for blanks are parts of letters.
    const match = /^(.*=.*[^ \t])[ \t]+([^ \t=,]+)$/.exec(pair);
    if (match?.[1] === undefined || match[2] === undefined) return null;
    found.push({ group: match[1], role: match[2] });
  }
  return found;
}

/** `ldap://host`, with a port if it is not the usual one; several are separated by spaces. */
function areLdapServers(text: string): boolean {
  const words = text.split(' ').filter((word) => word !== '');
  return words.every((word) => {
    const isUrl = /^ldaps?:\/\/[^/?#@\s]+\/?$/i.test(word);
    return isUrl && URL.canParse(word);
  });
}

/** Only whether its parentheses match; the directory knows its attributes. */
function isLdapFilter(text: string): boolean {
  let depth = 0;
  for (const char of text) {
    if (char === '(') depth++;
    else if (char === ')' && --depth < 0) return false;
  }
  return depth === 0 && text.includes('=');
}

export interface SaveRule {
  readonly seconds: number;
  readonly changes: number;
}

/** The value of `replicaof`: `host port`. */
export function parseSource(text: string): { readonly host: string; readonly port: number } | null {
  const [, host, digits] = /^([\w.:%-]{1,255}) (\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  return host !== undefined && port >= 1 && port <= 65_535 ? { host, port } : null;
}

/** Reads `seconds changes [seconds changes ...]`. Null if the form is wrong. */
export function parseSaveRules(text: string): SaveRule[] | null {
  const words = text.match(/[^ ]+/g) ?? [];
  if (words.length % 2 !== 0 || !words.every((word) => /^\d{1,18}$/.test(word))) return null;
  const rules: SaveRule[] = [];
  for (let at = 0; at < words.length; at += 2) {
    rules.push({ seconds: Number(words[at]), changes: Number(words[at + 1]) });
  }
  return rules.every(({ seconds }) => seconds > 0) ? rules : null;
}

interface Format {
  readonly accepts: (text: string) => boolean;
  readonly reason: string;
}

/** What each string format accepts, and the reason given for what it does not. */
export const FORMATS: Readonly<Record<StringFormat, Format>> = {
  address: {
    accepts: (text) => text === '' || parseReachable(text) !== null,
    reason: 'Address is invalid. It must be in the form of 10.0.0.3:8000',
  },
  addresses: {
    accepts: (text) => parsePeers(text) !== null,
    reason: `argument must be up to ${MAX_PEERS} different addresses like 10.0.0.3:8000, separated by commas`,
  },
  secret: {
    // A log stores "no secret" as zeros.
    accepts: (text) => /^((?!0+$)[\da-f]{64})?$/.test(text),
    reason: 'argument must be 64 random hexadecimal digits in lower case: openssl rand -hex 32',
  },
  'slot-config': {
    accepts: (text) => parseSlotConfig(text) !== null,
    reason: 'Not a valid slot config',
  },
  path: {
    accepts: (text) => !text.includes('\0'),
    reason: 'argument must be a path',
  },
  'some-path': {
    accepts: (text) => text !== '' && !text.includes('\0'),
    reason: 'argument must be a path, and not empty',
  },
  'file-name': {
    accepts: (text) => text !== '' && !/[/\0]/.test(text) && text !== '.' && text !== '..',
    reason: "argument can't be empty or a path, just a filename",
  },
  entries: {
    accepts: (text) => /^(\d{1,15}(:\d{1,15}(:[\da-f]{8})?)?([ ,]+|$))*$/.test(text),
    reason: 'argument must be entries of the log: index:term:checksum, index:term or index',
  },
  'event-classes': {
    accepts: (text) => parseEventClasses(text) !== null,
    reason: "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.",
  },
  'ldap-servers': {
    accepts: areLdapServers,
    reason: 'argument must be URLs like ldap://host:389 or ldaps://host, separated by spaces',
  },
  'ldap-filter': {
    accepts: isLdapFilter,
    reason: 'argument must be a filter like objectClass=person or (&(a=b)(c=d))',
  },
  'ldap-attribute': {
    accepts: (text) => /^[a-z][a-z0-9-]*$/i.test(text),
    reason: 'argument must be the name of an attribute, like uid',
  },
  'ldap-group-roles': {
    accepts: (text) => parseGroupRoles(text) !== null,
    reason:
      'argument must be a group and a role, like cn=staff,dc=example,dc=org reader; several are separated by ' +
      'semicolons',
  },
  host: {
    accepts: (text) => /^[\w.:%-]*$/.test(text) && text.length <= MAX_HOST_BYTES,
    reason: 'argument must be an IP address or a host name',
  },
  permissions: {
    accepts: (text) => /^0*[0-7]{1,3}$/.test(text),
    reason: 'argument must be an octal number between 0 and 777 inclusive',
  },
  'save-rules': {
    accepts: (text) => parseSaveRules(text) !== null,
    reason: 'Invalid save parameters',
  },
  'oom-scores': {
    accepts: (text) =>
      /^-?\d+ -?\d+ -?\d+$/.test(text) &&
      text.split(' ').every((word) => Math.abs(Number(word)) <= 2000),
    reason: 'argument must be three numbers between -2000 and 2000',
  },
  'shutdown-flags': {
    accepts: (text) => /^((default|save|nosave|now|force|safe|failover)( |$))+$/i.test(text),
    reason: 'argument(s) must be one of the following: default, save, nosave, now, force',
  },
  source: {
    accepts: (text) => text === '' || parseSource(text) !== null,
    reason:
      'argument must be a host and a port from 1 to 65535 with a space between them, or no one',
  },
};
