/** Judges one node by its own report. The texts here continue "Node host:port". */
import { addressText } from '../base/address.ts';
import { listText, type Problem, type ProblemCode, problem, shortId } from './problems.ts';
import { whyNotReady } from './readiness.ts';
import type { NodeStatus } from './types.ts';

const MAX_SKEW_MS = 1000;
const MEMORY_WARNING = 0.8;
const CERTIFICATE_WARNING_DAYS = 14;
const DAY_MS = 86_400_000;

export const STALLED_REPAIR = 'has lost entries, and reaches no copy of them. Start all members';

/** These make a node unready too, but are reported once, for its group or the cluster. */
const OF_GROUP: readonly ProblemCode[] = [
  'no-cluster',
  'no-leader',
  'node-slow',
  'importing',
  'slots-unassigned',
];

type Finding = readonly [code: ProblemCode, text: string] | false;

const DISK_FAULTS = {
  full: ['disk-full', 'has a full disk. Free some space'],
  hangs: ['disk-hangs', 'has a disk that does not answer'],
  low: ['disk-reserve', 'is down to its disk reserve. Delete keys, or free some space'],
} as const;

export function nodeProblems(report: NodeStatus): Problem[] {
  const { server, raft, log, serving, alarms = [] } = report;
  const found = [
    ...[ofDisk, ofWitnesses, ofData, ofMemory, ofAdmission, ofMachine].flatMap((judge) =>
      judge(report),
    ),
    ...alarms.map(({ code, text }): Finding => [code, text]),
  ].filter((finding) => finding !== false);
  const unready = serving === undefined ? null : whyNotReady({ raft, log, serving });
  const told = [...OF_GROUP, ...found.map(([code]) => code)];
  if (unready !== null && !told.includes(unready.code))
    found.push([unready.code, `is not ready: ${unready.reason}`]);
  return found.map(([code, text]) => problem(code, `Node ${server.address} ${text}`));
}

function ofDisk({ raft, log, snapshot }: NodeStatus): Finding[] {
  // The log and the snapshot each exist twice for a while.
  const isTight = log.disk === 'ok' && (log.space?.free ?? Infinity) < log.bytes + snapshot.bytes;
  const refuses = log.disk === 'ok' ? (log.room?.refuses ?? 'none') : 'all';
  const refused = refuses === 'all' ? 'all writes' : 'writes that add data';
  const misconf = `refuses ${refused} with MISCONF. Check the disks of all members, witnesses included`;
  return [
    log.disk !== 'ok' && diskFault(log.disk),
    log.room?.state === 'low' && DISK_FAULTS.low,
    log.room?.state === 'failing' && [
      'log-full',
      'takes no writes: its log is full, and snapshots fail',
    ],
    raft.role === 'leader' && refuses !== 'none' && ['misconf', misconf],
    isTight && ['disk-filling', 'has less free disk space than its log and snapshot take'],
    log.isFull && ['writes-slowed', 'slows writes down until a snapshot makes room in its log'],
    snapshot.failure !== null && ['snapshot-failed', `cannot take snapshots: ${snapshot.failure}`],
  ];
}

/** A node of a later release may report a fault that this one lacks. */
function diskFault(fault: keyof typeof DISK_FAULTS): Exclude<Finding, false> {
  return Object.hasOwn(DISK_FAULTS, fault)
    ? DISK_FAULTS[fault]
    : [DISK_FAULTS.hangs[0], `has a disk in the state '${fault}'`];
}

/** A witness is not asked for a report, so its leader speaks for it. */
function ofWitnesses({ raft }: NodeStatus): Finding[] {
  return raft.members.map((member) => {
    if (raft.role !== 'leader' || member.diskFault === undefined) return false;
    const [code, text] = diskFault(member.diskFault);
    return [code, `reports that witness ${addressText(member)} ${text}`];
  });
}

function ofData({ raft, serving, log: { checksum, storage, durability } }: NodeStatus): Finding[] {
  const isLearner = raft.members.some(
    ({ id, voting, isReader }) => id === raft.nodeId && !voting && !isReader,
  );
  return [
    raft.state === 'loading' && !serving?.isCopy && ['node-loading', 'is loading its dataset'],
    raft.state === 'up' && isLearner && ['catching-up', 'is catching up, and has no vote yet'],
    checksum === 'disputed' && [
      'checksum-disputed',
      'has a checksum that no majority confirms. Start any stopped voter',
    ],
    checksum === 'diverged' && ['diverged', 'has diverged, and is replacing its dataset'],
    storage?.state === 'repairing' && ['repairing', 'is repairing damaged files'],
    storage?.state === 'stalled' && ['repair-stalled', STALLED_REPAIR],
    durability === 'no-fsync' && [
      'not-durable',
      'runs with raft.log-fsync no: a power failure can lose writes',
    ],
    durability === 'memory' && ['not-durable', 'keeps its log in memory: a restart loses it'],
  ];
}

function ofMemory({ memory: { used, max, policy, refusesWrites } }: NodeStatus): Finding[] {
  const share = max === 0 ? 0 : used / max;
  const uses = `uses ${Math.round(share * 100)} % of maxmemory`;
  if (!refusesWrites)
    return [share >= MEMORY_WARNING && policy === 'noeviction' && ['memory-high', uses]];
  const refuses = 'is out of memory and refuses writes';
  if (share > 1) return [['maxmemory', `${refuses}: it ${uses}. Delete keys, or raise maxmemory`]];
  return [['memory-full', `${refuses}: its heap or machine is full. Delete keys, or add memory`]];
}

function ofAdmission({ admission, clients: { connected, max } }: NodeStatus): Finding[] {
  const crowded: Finding = connected >= max && [
    'maxclients',
    `refuses new clients: it has ${connected}. Close some, or raise maxclients from ${max}`,
  ];
  if (admission === undefined) return [crowded];
  const { unmetMinReplicas, pause, scriptRefusal, awaitsUsers, stuckMoveTo } = admission;
  const unreachable = listText(admission.unreachableGroups.map(shortId));
  return [
    crowded,
    unmetMinReplicas !== null && [
      'min-replicas',
      `refuses writes with NOREPLICAS: min-replicas-to-write is ${unmetMinReplicas}, and fewer ` +
        'followers answer. Start them, or lower the setting',
    ],
    pause !== null && [
      'client-pause',
      `holds ${pause.holdsReads ? 'all commands' : 'writes'} for another ` +
        `${Math.ceil(pause.remainingMs / 1000)} s after CLIENT PAUSE. CLIENT UNPAUSE ends that`,
    ],
    scriptRefusal !== null && ['scripts-refused', `refuses scripts: ${scriptRefusal}`],
    awaitsUsers && [
      'users-missing',
      'serves no keys until it has the users of the cluster. Check that it reaches the other groups',
    ],
    stuckMoveTo !== null && [
      'move-stuck',
      `has released slots that group ${shortId(stuckMoveTo)} has not taken, so their commands ` +
        'fail. Bring that group back',
    ],
    unreachable !== '' && [
      'group-unreachable',
      `reaches no leader of group ${unreachable}. Start its nodes, or check the network and ` +
        'raft.cluster-password. If they have moved, run balsa-admin cluster repair',
    ],
  ];
}

function ofMachine({ time, server, log: { clockSkewMs } }: NodeStatus): Finding[] {
  const skew = `has a clock that is off by ${Math.round(clockSkewMs / 1000)} s`;
  return [
    Math.abs(clockSkewMs) > MAX_SKEW_MS && ['clock-skew', skew],
    ...server.certificates.map(({ use, expiresAt }): Finding => {
      const days = Math.ceil((expiresAt - time) / DAY_MS);
      if (days <= 0) return ['certificate-expired', `has an expired ${use} certificate`];
      const text = `has a ${use} certificate that expires within ${days} d`;
      return days <= CERTIFICATE_WARNING_DAYS && ['certificate-expiring', text];
    }),
  ];
}
