import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { ReplyQueue } from '../../../src/server/session/reply-queue.ts';
import { REPLY_OF_READ } from '../../../src/server/session/reply-state.ts';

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
