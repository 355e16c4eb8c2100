/** A large string shares its bytes with its log entry, which peers and the disk may still need. */
import t from 'tap';
import { pass, scene } from '../scene.ts';
import { nodesAgree, say } from './talk.ts';

const VALUE = 'abcdefghij'.repeat(30_000);

const EDITS = [
  ['SETRANGE k 2 XY', `abXY${VALUE.slice(4)}`],
  ['SETBIT k 6 1', `c${VALUE.slice(1)}`],
  ['BITFIELD k SET u8 0 90', `Z${VALUE.slice(1)}`],
  ['APPEND k end', `${VALUE}end`],
  ['BITOP OR k small', 'small'],
  ['BITOP OR k other', 'o'.repeat(VALUE.length)],
];

t.test('an edit changes the value, and not the entry that a follower still lacks', async (t) => {
  for (const [i, [edit, edited]] of EDITS.entries()) {
    const s = scene(i + 1);
    const { network } = s.cluster.simulation;
    say(s, 'SET small small');
    say(s, 'SET other', 'o'.repeat(VALUE.length));
    network.isolate(s.followers[0].machine.name);
    t.equal(say(s, 'SET k', VALUE), 'OK');
    say(s, edit);
    t.ok(say(s, 'GET k') === edited, edit);
    network.healAll();
    t.ok(nodesAgree(s), 'the follower has caught up');
    for (const node of s.cluster.nodes) node.crash('power');
    for (const node of s.cluster.nodes) node.restart();
    pass(s.cluster, 5000);
    t.ok(nodesAgree(s), 'and all have replayed it');
    t.ok(String(s.cluster.ask(s.cluster.client(), ['GET', 'k'])) === edited);
  }
});
