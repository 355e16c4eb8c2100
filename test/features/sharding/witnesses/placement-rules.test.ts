import t from 'tap';
import { asNodeId } from '../../../../src/base/ids.ts';
import {
  canDoWithout,
  nextStep,
  type Situation,
} from '../../../../src/features/sharding/witnesses/placement-rules.ts';
import type { Member } from '../../../../src/raft/configuration.ts';
import type { GroupRecord } from '../../../../src/slots/state.ts';

/** `m1:1` is port 1 of machine m1. */
function at(address: string): { host: string; port: number } {
  const [host = '', port] = address.split(':');
  return { host, port: Number(port) };
}

const data = (id: number, address: string, voting = true): Member => ({
  id: asNodeId(id),
  ...at(address),
  voting,
});
const alone = (id: number, address: string): Member => ({ ...data(id, address), isWitness: true });
const hosted = (id: number, address: string): Member => ({ ...alone(id, address), isHosted: true });

function group(
  id: string,
  addresses: string,
  status: GroupRecord['status'] = 'active',
): GroupRecord {
  return {
    id,
    version: 1,
    status,
    nodes: addresses.split(' ').map((name) => ({ name, ...at(name) })),
  };
}

const A = data(1, 'm1:1');
const B = data(2, 'm2:2');
const GROUPS = [group('a', 'm3:1 m1:2'), group('b', 'm1:1 m2:2'), group('c', 'm2:1 m3:2')];

/** Of group `b`. */
function situation(members: readonly Member[], other: Partial<Situation> = {}): Situation {
  const directory = { self: 'b', groups: GROUPS };
  return {
    configuration: { change: null, members },
    directory,
    answers: () => true,
    failures: () => 0,
    zone: () => '',
    ...other,
  };
}

function step(members: readonly Member[], other: Partial<Situation> = {}): string {
  const next = nextStep(situation(members, other));
  if (next.kind === 'place') return next.hosts.map(({ host, port }) => `${host}:${port}`).join(' ');
  return next.kind === 'none' ? 'none' : `${next.kind} ${next.witness.id}`;
}

t.test('hosts on a third machine come first, then leaders', async (t) => {
  t.equal(step([A, B]), 'm3:1 m3:2 m2:1 m1:2');
});

t.test('a host that has failed comes last; guests and forgotten groups host nothing', async (t) => {
  t.equal(step([A, B], { failures: ({ host }) => Number(host === 'm3') }), 'm2:1 m1:2 m3:1 m3:2');
  const groups = [group('a', 'm3:1', 'guest'), group('c', 'm4:1', 'forgotten')];
  t.equal(step([A, B], { directory: { self: 'b', groups } }), 'none');
});

t.test('only two data voters without a witness get one', async (t) => {
  t.equal(step([A]), 'none');
  t.equal(step([A, data(2, 'm2:2', false)]), 'none');
  t.equal(step([A, B, data(3, 'm4:1')]), 'none');
  t.equal(step([A, B, alone(9, 'm5:1')]), 'none');
  t.equal(step([A, B], { directory: null }), 'none');
});

t.test(
  'a hosted witness is dropped when it is not needed, and one that runs alone never',
  async (t) => {
    const W = hosted(9, 'm3:1');
    t.equal(step([A, B, W]), 'none');
    t.equal(step([A, B, W, data(3, 'm4:1', false)]), 'none', 'not before the third one votes');
    t.equal(step([A, data(2, 'm2:2', false), W]), 'none', 'nor while a member is replaced');
    t.equal(step([A, B, W, data(3, 'm4:1')]), 'drop 9');
    t.equal(step([A, W]), 'drop 9');
    t.equal(step([A, B, W, alone(8, 'm5:1')]), 'drop 9');
    t.equal(step([A, B, W, hosted(8, 'm3:2')], { answers: (id) => id !== 8 }), 'drop 8');
    t.equal(
      step([A, B, W], { directory: { self: 'b', groups: [group('b', 'm1:1', 'forgotten')] } }),
      'drop 9',
    );
    t.equal(step([A, alone(9, 'm5:1')]), 'none');
  },
);

t.test('a witness moves when its host has left, or a third machine is there', async (t) => {
  t.equal(step([A, B, hosted(9, 'm7:1')]), 'move 9');
  t.equal(step([A, B, hosted(9, 'm7:1')], { answers: (id) => id !== 9 }), 'drop 9');
  t.equal(step([A, B, hosted(9, 'm3:2')], { answers: (id) => id !== 9 }), 'revive 9');
  t.equal(step([A, B, hosted(9, 'm7:1')], { directory: null }), 'none');
  t.equal(step([A, B, hosted(9, 'm2:1')]), 'move 9');
  t.equal(
    step([A, B, hosted(9, 'm2:1')], { failures: ({ host }) => Number(host === 'm3') }),
    'none',
  );
});

t.test('a witness stays while the group depends on its vote', async (t) => {
  const W = hosted(9, 'm3:2');
  t.ok(canDoWithout(situation([A, B, W]), W));
  t.notOk(canDoWithout(situation([A, B, W], { answers: (id) => id !== B.id }), W));
});

t.test('a third zone counts for more than a leader', async (t) => {
  const directory = { self: 'b', groups: [group('a', 'm3:1 m4:1')] };
  const zoned = (m4?: string) => ({
    directory,
    zone: ({ host }) => ({ m1: 'x', m2: 'y', m3: 'x', m4 })[host],
  });
  t.equal(step([A, B], zoned('z')), 'm4:1 m3:1');
  t.equal(step([A, B], zoned('y')), 'm3:1 m4:1');
  t.equal(step([A, B, hosted(9, 'm3:1')], zoned('z')), 'move 9');
  t.equal(step([A, B, hosted(9, 'm4:1')], zoned('z')), 'none');
  t.equal(step([A, B, hosted(9, 'm4:1')], zoned('y')), 'move 9');
  for (const host of ['m3:1', 'm4:1'])
    t.equal(step([A, B, hosted(9, host)], zoned()), 'none', 'an unknown zone moves nothing');
});

t.test('a witness that moves is dropped only when its successor votes', async (t) => {
  const [old, next] = [hosted(9, 'm3:2'), hosted(8, 'm3:1')];
  const learner = { ...next, voting: false };
  t.equal(step([A, B, old]), 'move 9');
  t.equal(step([A, B, old, learner]), 'none');
  t.equal(step([A, B, old, learner], { answers: (id) => id !== 8 }), 'abandon 8');
  t.equal(step([A, B, old, next]), 'drop 9');
});
