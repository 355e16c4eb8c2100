import { addressText } from '../../base/address.ts';
import { VERSION } from '../../base/version.ts';
import { COMPARED_PASSWORDS, COMPARED_SETTINGS, RENAMED } from '../../status/settings.ts';
import type {
  ClientsStatus,
  Counters,
  DatabaseStatus,
  MemoryStatus,
  ProxyStatus,
  ServerStatus,
} from '../../status/types.ts';
import { proofOf } from '../../world/proof.ts';
import { REPLY_FROM_ELSEWHERE } from '../session/reply-state.ts';
import type { StatusSource } from './source.ts';

/** Enough to tell two passwords apart, and too few to confirm a guess. */
const FINGERPRINT_DIGITS = 4;

export function serverStatus(source: StatusSource): ServerStatus {
  const { world, settings, saving } = source;
  const cpu = world.process.cpu();
  return {
    version: VERSION,
    redisVersion: source.node.redisVersion,
    runtime: world.process.runtime,
    os: world.process.os,
    pid: world.process.pid,
    runId: source.runId,
    address: addressText(source.address()),
    port: settings.port || settings.tlsPort,
    httpPort: settings.httpPort,
    zone: settings.availabilityZone,
    startedAt: source.status.startedAt,
    uptimeSeconds: Math.floor((source.now() - source.startedAt) / 1000),
    cpuUserSeconds: cpu.user,
    cpuSystemSeconds: cpu.system,
    certificates: world.network.certificates?.() ?? [],
    lastBackupAt: saving.backups.lastCompletedAt,
  };
}

export function memoryStatus({ world, settings, node, facts }: StatusSource): MemoryStatus {
  const { limits } = world.process;
  const { total, heap } = world.process.memory();
  const { used, peak } = facts.evictor;
  return {
    used,
    peak,
    max: settings.maxmemory,
    policy: settings.maxmemoryPolicy,
    resident: world.process.resident(),
    heap: heap + (node.replica?.keyspace.cellBytes ?? 0),
    heapLimit: limits.heap,
    heapAndBuffers: total,
    machine: limits.machine,
    refusesWrites: facts.memory.refusal !== null,
  };
}

export function clientsStatus(source: StatusSource): ClientsStatus {
  const { clients, settings, waiting, node, pubsub } = source;
  let blocked = (node.replica?.blocked.facts().clients ?? 0) + waiting.count('pause');
  let subscribed = 0;
  let maxInputBuffer = 0;
  let maxOutputBuffer = 0;
  for (const { session, queryBufferBytes, socket } of clients.engaged()) {
    if (session.subscriptions !== null) subscribed++;
    // Its command waits at the leader.
    if (session.blockedOn?.state === REPLY_FROM_ELSEWHERE) blocked++;
    maxInputBuffer = Math.max(maxInputBuffer, queryBufferBytes);
    maxOutputBuffer = Math.max(maxOutputBuffer, socket.buffered);
  }
  return {
    connected: clients.count,
    max: settings.maxclients,
    blocked,
    subscribed,
    tracking: pubsub.tracking.counts().clients,
    held: waiting.count('leader', 'slot-map'),
    slowed: waiting.count('backpressure'),
    maxInputBuffer,
    maxOutputBuffer,
  };
}

/** Counters that other parts keep, and never reset; by their names in INFO. */
export function lifetimeCounters(source: StatusSource): ReadonlyMap<string, number> {
  const keyspace = source.node.replica?.keyspace;
  const denied = source.access.denialCounts;
  return new Map([
    ['expired_keys', keyspace?.expired ?? 0],
    ['expired_subkeys', keyspace?.expiredFields ?? 0],
    ['evicted_keys', keyspace?.evicted ?? 0],
    ['evicted_clients', source.clients.evicted],
    ['keyspace_hits', keyspace?.hits ?? 0],
    ['keyspace_misses', keyspace?.misses ?? 0],
    ['acl_access_denied_auth', denied.auth],
    ['acl_access_denied_cmd', denied.command],
    ['acl_access_denied_key', denied.key],
    ['acl_access_denied_channel', denied.channel],
  ]);
}

export function counters(source: StatusSource): Counters {
  const { statistics } = source;
  const others = new Map(statistics.sinceReset(lifetimeCounters(source)));
  return {
    commands: statistics.commands,
    commandsPerSecond: statistics.commandsPerSecond,
    connections: statistics.connections,
    rejectedConnections: statistics.rejectedConnections,
    netInput: statistics.netInput,
    netOutput: statistics.netOutput,
    errors: statistics.errors,
    hits: others.get('keyspace_hits') ?? 0,
    misses: others.get('keyspace_misses') ?? 0,
    expiredKeys: others.get('expired_keys') ?? 0,
    evictedKeys: others.get('evicted_keys') ?? 0,
    deniedLogins: others.get('acl_access_denied_auth') ?? 0,
  };
}

export function proxyStatus({ proxy }: StatusSource): ProxyStatus {
  const { requests, failedRequests, failedResponses, resent, recovered } = proxy.stats;
  const { outstanding, inDoubt } = proxy;
  return { requests, failedRequests, failedResponses, outstanding, inDoubt, resent, recovered };
}

/** Those that have keys. */
export function databasesStatus({ node }: StatusSource): DatabaseStatus[] {
  return (node.replica?.keyspace.databases() ?? [])
    .map((db, index) => ({ index, keys: db.servedSize, expiring: db.deadlines }))
    .filter(({ keys }) => keys > 0);
}

export function comparedSettings(source: StatusSource): Record<string, string> {
  const { config, settings } = source;
  if (settings.raftWitness) return {};
  const renamed = config.renames.list().map(([canonical]) => canonical);
  return Object.fromEntries([
    ...config.get(COMPARED_SETTINGS),
    [RENAMED, renamed.sort().join(' ')],
    ...passwordFingerprints(source),
  ]);
}

/** None without a cluster secret: anybody could compute them then. */
function passwordFingerprints({ config, node }: StatusSource): [string, string][] {
  const secret = node.member?.keys().secret;
  if (!secret) return [];
  return config.get(COMPARED_PASSWORDS).map(([name, password]) => {
    const digits = proofOf(secret, `fingerprint ${name} ${password}`).slice(0, FINGERPRINT_DIGITS);
    return [name, password && `fingerprint ${digits}`];
  });
}
