/**
 * The types of `src/status`. A field is required only if release 0.2, the first with a status, sends it.
 * States are any string, because a later release may have more of them.
 */
import {
  COUNT,
  FLAG,
  fields,
  list,
  NUMBER,
  nullable,
  object,
  record,
  ref,
  type Schema,
  STRING,
  tuple,
} from './shapes.ts';

/** A measurement. It is null if it is unknown or infinite, which must not void a whole report. */
const FIGURE = nullable(NUMBER);
const NOTE = nullable(STRING);

const figures = (names: string): Record<string, Schema> => fields(FIGURE, names);

const SERVER = object({
  ...fields(STRING, 'version redisVersion runtime os runId address zone'),
  ...figures(
    'pid port httpPort startedAt uptimeSeconds cpuUserSeconds cpuSystemSeconds lastBackupAt',
  ),
  certificates: list(object({ use: STRING, expiresAt: FIGURE })),
});

const MEMBER = object(
  {
    host: STRING,
    ...fields(NUMBER, 'id port'),
    ...fields(FLAG, 'voting isWitness'),
    link: nullable(object({ state: STRING, ...figures('connectedSecondsAgo connects errors') })),
    progress: nullable(object(figures('match silentMs'))),
  },
  { diskFault: STRING, isSlow: FLAG, isReader: FLAG },
);

const RAFT = object({
  ...fields(STRING, 'clusterId groupId state'),
  ...fields(NUMBER, 'nodeId term featureLevel supportedFeatureLevel'),
  ...figures('leaderId votedFor elections leaderChanges'),
  role: NOTE,
  members: list(MEMBER),
});

const LOG = object(
  {
    ...fields(NUMBER, 'lastIndex commitIndex appliedIndex'),
    ...figures('entries bytes compactAtBytes fullSeconds clockSkewMs verifiedIndex divergences'),
    ...fields(STRING, 'durability disk checksum'),
    isFull: FLAG,
    space: nullable(object(figures('free total'))),
  },
  {
    room: object({ ...fields(STRING, 'state refuses'), ...figures('reserveBytes ballastBytes') }),
    storage: object({
      state: STRING,
      ...figures('damages repairs scrubPasses'),
      lastDamage: nullable(object({ what: STRING, at: FIGURE })),
    }),
  },
);

const SNAPSHOT = object(
  {
    ...figures(
      'index term bytes savedAt lastSaveSeconds durationSeconds changesSince created received',
    ),
    isRunning: FLAG,
    failure: NOTE,
  },
  figures('runningIndex'),
);

const MOVE = object({
  ...fields(STRING, 'source target'),
  ...figures('movedSlots movedKeys'),
  slots: list(tuple(NUMBER, NUMBER)),
  isRunning: FLAG,
});

const CROSS_GROUP = object({
  ...figures('oneGroup reads writes perSecond retries failures lentBytes'),
  ...figures('locks writeLocks decisions waiting waits inquiries writtenAt'),
  oldestLock: nullable(object({ ageMs: FIGURE, home: STRING })),
});

const SHARDING = object(
  {
    ...figures(
      'groups unreachableGroups assignedSlots servedSlots releasedSlots movedSlots openMoves',
    ),
    moves: list(MOVE),
  },
  { crossGroup: CROSS_GROUP },
);

const REMOTE = { host: STRING, port: NUMBER, state: STRING, offset: FIGURE };
const SOURCE_LINK = object(
  { isUp: FLAG, isSyncing: FLAG, silentSeconds: FIGURE },
  figures('downSeconds fullSyncs partialSyncs'),
);

const FEED = object(
  {
    ...figures('offset backlogBytes fullSyncs partialSyncs refusedPartialSyncs replicaCount'),
    replicas: list(
      object(
        { ...REMOTE, ...figures('silentSeconds lagBytes') },
        { ...figures('cutAgeSeconds'), hasAllGroups: FLAG },
      ),
    ),
  },
  { ...figures('crc'), isNeeded: FLAG },
);

const SERVING = object(
  {
    ...fields(FLAG, 'isStopping hasLostEntries isQuarantined isLedByWitness isLeftBehind'),
    ...fields(FLAG, 'isImporting isVoter knowsNoSlots keepsUp knowsCommit'),
  },
  { isCopy: FLAG, isSlow: FLAG, isFreshReader: FLAG },
);

const ADMISSION = object({
  unmetMinReplicas: FIGURE,
  pause: nullable(object({ holdsReads: FLAG, remainingMs: FIGURE })),
  ...fields(NOTE, 'scriptRefusal stuckMoveTo'),
  awaitsUsers: FLAG,
  unreachableGroups: list(STRING),
});

const GATEWAY = object({
  ...fields(STRING, 'address version user'),
  ...fields(NUMBER, 'clients connectedSeconds'),
});

export const NODE_STATUS: Schema = object(
  {
    time: NUMBER,
    server: SERVER,
    raft: RAFT,
    log: LOG,
    snapshot: SNAPSHOT,
    memory: object({
      ...figures('used peak max resident heap heapLimit heapAndBuffers machine'),
      policy: STRING,
      refusesWrites: FLAG,
    }),
    clients: object(
      figures(
        'connected max blocked subscribed tracking held slowed maxInputBuffer maxOutputBuffer',
      ),
    ),
    counters: object({
      ...figures('commands commandsPerSecond connections rejectedConnections netInput netOutput'),
      ...figures('errors hits misses expiredKeys evictedKeys deniedLogins'),
    }),
    proxy: object(
      figures('requests failedRequests failedResponses outstanding inDoubt resent recovered'),
    ),
    databases: list(object(fields(NUMBER, 'index keys expiring'))),
    sharding: nullable(SHARDING),
    replication: nullable(
      object(
        { ...REMOTE, problem: NOTE, link: nullable(SOURCE_LINK) },
        { id: NOTE, slots: NOTE, ...figures('cutAgeSeconds skippedKeys skippedWrites') },
      ),
    ),
    feed: FEED,
    notReady: NOTE,
  },
  {
    alarms: list(object(fields(STRING, 'code text'))),
    serving: SERVING,
    admission: ADMISSION,
    witnessZones: record(STRING),
    hasHandedOver: FLAG,
    settings: record(STRING),
    gateways: object({ total: COUNT, items: list(GATEWAY) }),
  },
);

export const GROUP_REPORTS: Schema = object(
  { reports: { ...list(ref('nodeStatus')), minItems: 1 }, hasAskedAll: FLAG },
  { absences: record(STRING) },
);

export const SAMPLES: Schema = list(
  object({
    time: NUMBER,
    ...figures('usedMemory clients'),
    ...fields(record(FIGURE), 'rates keys'),
  }),
);

export const EVENTS: Schema = list(
  object({
    time: NUMBER,
    isWarning: FLAG,
    ...fields(STRING, 'kind text node'),
    ...fields(NOTE, 'cause author'),
  }),
);

/** The items go to the HTTP client as they are. */
export const LISTING: Schema = object({ total: COUNT, items: list(object({})) });
