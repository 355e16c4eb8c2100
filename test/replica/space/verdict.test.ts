import t from 'tap';
import { AMPLE } from '../../../src/replica/space/reports.ts';
import {
  DISK_LOW,
  LOG_FULL,
  LOG_HANGS,
  ofMajority,
  SNAPSHOTS_FAIL,
  storageVerdict,
  UNAPPLIED,
  verdictOf,
} from '../../../src/replica/space/verdict.ts';

const LOW = { state: 'low' };
const FAILING = { state: 'failing' };

/** Node 1 leads. Each member is given by how its report differs from that of a node with ample space. */
function verdict([own, ...others], measured = {}) {
  const peers = others.map((report, i) => ({
    id: i + 2,
    match: i,
    isVoter: true,
    isWitness: false,
    isAvailable: report !== null,
    report: { ...AMPLE, ...report },
  }));
  const rest = { logLimit: 1000, isLogFull: false, hasDiskTimedOut: false, ...measured };
  return storageVerdict({ own: { ...AMPLE, ...own }, isVoter: true, peers, ...rest });
}

t.test('writes are admitted, wait for a full log, and are refused by a stuck disk', async (t) => {
  t.has(verdict([{}]), { refusal: null, growthRefusal: null, mustWait: false });
  t.has(verdict([{}], { isLogFull: true }), { refusal: null, mustWait: true });
  t.equal(verdict([{ disk: 'full' }]).refusal, LOG_FULL);
  t.equal(verdict([{ disk: 'hangs' }]).refusal, null);
  t.equal(verdict([{ disk: 'hangs' }], { hasDiskTimedOut: true }).refusal, LOG_HANGS);
});

t.test('a follower refuses nothing and holds no write', async (t) => {
  const found = verdict([{ ...LOW, disk: 'full' }], { peers: null, isLogFull: true });
  t.has(found, { refusal: null, growthRefusal: null, mustWait: false, successor: 0 });
});

t.test('a short minority is excused, or hands over if it leads', async (t) => {
  t.has(verdict([{}, LOW, {}]), { growthRefusal: null, excused: [2] });
  t.has(verdict([{}, {}, FAILING]), { refusal: null, excused: [3] });
  t.has(verdict([LOW, {}, {}]), { growthRefusal: DISK_LOW, successor: 3 });
});

t.test('a short member that is needed makes its leader refuse', async (t) => {
  t.equal(verdict([{}, LOW, null]).growthRefusal, DISK_LOW);
  t.same(verdict([{}, LOW, null]).excused, []);
  t.has(verdict([LOW, FAILING, FAILING]), { refusal: SNAPSHOTS_FAIL, successor: 0 });
  t.equal(verdictOf(['ample', 'tight', 'low']), 'low');
});

t.test('limits are those of the leader and of a majority', async (t) => {
  const small = { limit: 100, largestEntry: 10, leastGain: 5 };
  const limited = { maxUnapplied: 100 * UNAPPLIED, largestEntry: 10, leastGain: 5 };
  t.has(verdict([{}, small, {}]), { maxUnapplied: 1000 * UNAPPLIED, leastGain: 0 });
  t.has(verdict([{}, small, small]), limited);
  t.has(verdict([small, {}, {}]), limited);
  t.equal(ofMajority([4, 1, 3, 2]), 2);
});

t.test('a leader that is being removed is no part of the majority for a large entry', async (t) => {
  const members = [{}, {}, { largestEntry: 10 }];
  t.not(verdict(members).largestEntry, 10);
  t.equal(verdict(members, { isVoter: false }).largestEntry, 10);
});
