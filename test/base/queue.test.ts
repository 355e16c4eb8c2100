import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import { Queue } from '../../src/base/queue.ts';

t.test('a queue agrees with an array while it grows, wraps around and runs empty', async (t) => {
  const random = new Prng(1, 2);
  const queue = new Queue<{ i: number }>();
  const model: { i: number }[] = [];
  for (const pushing of [0.5, 0.8, 0.5, 0.1, 0.6]) {
    let differences = 0;
    for (let i = 0; i < 5000; i++) {
      const item = { i };
      if (random.chance(pushing)) {
        queue.push(item);
        model.push(item);
      } else if (queue.shift() !== model.shift()) differences++;
      if (queue.first !== model[0] || queue.length !== model.length) differences++;
    }
    t.equal(differences, 0);
    t.ok(queue.toArray().every((item, i) => item === model[i]));
  }
});
