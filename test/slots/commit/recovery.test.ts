import t from 'tap';
import { completeDecision, resolveLock } from '../../../src/slots/commit/recovery.ts';
import { played } from './played.ts';

t.test("the lock of a write follows its home's answer, and stays without one", async (t) => {
  const saidAfter = (status) =>
    played(resolveLock('b', { id: 't', home: 'a' }), { 'inquire a': { status } }).said;
  t.same(saidAfter('ok'), ['inquire a', 'commit b']);
  t.same(saidAfter('fenced'), ['inquire a', 'abort b']);
  t.same(saidAfter('unknown'), ['inquire a']);
});

t.test('the lock of a read ends without asking', async (t) => {
  t.same(played(resolveLock('b', { id: 't', home: 'a', isRead: true })).said, ['abort b']);
});

t.test('a decision is forgotten only when all its writers have it', async (t) => {
  const saidFor = (writers, answers) =>
    played(completeDecision('a', { id: 't', writers }, new Map()), answers).said;
  t.same(saidFor([]), ['forget a']);
  t.same(saidFor(['b', 'c']), ['commit b, commit c', 'forget a']);
  t.same(saidFor(['b', 'c'], { 'commit c': { status: 'unknown' } }), ['commit b, commit c']);
});
