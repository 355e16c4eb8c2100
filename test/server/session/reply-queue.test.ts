import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { ReplyQueue } from '../../../src/server/session/reply-queue.ts';
import {
  REPLY_FROM_ELSEWHERE,
  REPLY_OF_READ,
  REPLY_OF_WRITE,
} from '../../../src/server/session/reply-state.ts';

t.test('finds the first waiting read, however commands change their state', async (t) => {
  const random = new Prng(1, 2);
  const queue = new ReplyQueue();
  const model = [];
  const [found, expected] = [[], []];
  for (let step = 0; step < 20_000; step++) {
    const [action, state] = [random.below(4), random.below(4)];
    if (action === 0 && model.length < 12) {
      model.push({ order: 0, state });
      queue.push(model.at(-1));
    } else if (action === 1) {
      model.shift();
      queue.shift();
    } else if (action === 2 && model.length > 0) {
      const place = model[random.below(model.length)];
      place.state = state;
      if (state === REPLY_OF_READ) queue.noteRead(place);
    } else {
      found.push(queue.firstRead()?.order);
      expected.push(model.find((place) => place.state === REPLY_OF_READ)?.order);
    }
  }
  t.ok(new Set(expected).size > 500);
  t.equal(found.join(), expected.join());
});

function queueOf(letters) {
  const states = { r: REPLY_OF_READ, w: REPLY_OF_WRITE, p: REPLY_FROM_ELSEWHERE };
  const queue = new ReplyQueue();
  const places = [...letters].map((letter) => ({ order: 0, state: states[letter] }));
  for (const place of places) queue.push(place);
  return { queue, places };
}

t.test('only reads behind the last write can go to another node', async (t) => {
  const movable = (letters) =>
    queueOf(letters)
      .queue.readsAfterLastWrite()
      .map(({ order }) => order);
  t.same(movable('rpr'), [1, 3]);
  t.same(movable('rwrwrpr'), [5, 7]);
  t.same(movable('rrw'), []);
});

t.test('tells whether this node has yet to run an earlier command', async (t) => {
  for (const letters of ['prp', 'pwp']) {
    const { queue, places } = queueOf(letters);
    t.same(
      places.map((place) => queue.hasOwnBefore(place)),
      [false, false, true],
      letters,
    );
  }
});
