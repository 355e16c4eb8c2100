import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { Cursors } from '../../../src/features/search/cursors.ts';
import { ServerEvents } from '../../../src/server/node/events.ts';
import { plain } from '../../commands/harness.ts';

const OWNER = { user: 'default', index: 'i' };
/** With the smallest heap, all cursors together may take 128 MiB. */
const LARGE = 'x'.repeat(50 * 1024 ** 2);

function cursorsOnSmallNode() {
  const host = {
    time: 0,
    now: () => host.time,
    events: new ServerEvents(),
    node: { replica: null },
    world: { random: new Prng(1, 1), process: { limits: { heap: 0 } } },
    settings: { searchCursorMaxIdle: 1000, searchIndexCursorLimit: 128 },
    facts: { memory: { isExhausted: false, look() {} } },
  };
  const cursors = new Cursors(host);
  const open = (value) =>
    plain(cursors.open(OWNER, { count: 1, maxIdle: 5000 }, [2, [], ['a', value]]));
  return { host, cursors, open };
}

t.test('the rows of all cursors are bounded, and their room returns', async (t) => {
  const { host, cursors, open } = cursorsOnSmallNode();
  const [, id] = open(LARGE);
  open(LARGE);
  t.match(open(LARGE), { error: /^OOM/ });
  cursors.delete({ ...OWNER, id });
  t.ok(open(LARGE)[1] > 0, 'after DEL');
  host.time = 1000;
  t.ok(open(LARGE)[1] > 0, 'after the idle time');
});

t.test('while the memory is full, cursors are read but not opened', async (t) => {
  const { host, cursors, open } = cursorsOnSmallNode();
  const [, id] = open(['\xff', null]);
  host.facts.memory.isExhausted = true;
  t.match(open('b'), { error: /^OOM/ });
  t.same(plain(cursors.read({ ...OWNER, id }, 2)), [[0, ['a', ['\xff', null]]], 0]);
});
