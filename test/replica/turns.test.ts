import t from 'tap';
import { Turns } from '../../src/replica/turns.ts';

t.test(
  'a client is the only one until another sends, or it stops waiting for replies',
  async (t) => {
    const turns = new Turns({}, () => {});
    const after = (count, client, pending = 0) => {
      for (let i = 0; i < count; i++) turns.noteInput(client, pending);
      return turns.hasLoneClient;
    };
    t.same([after(10, 1), after(40, 1), after(1, 2), after(1, 1)], [false, true, false, false]);
    t.same([after(40, 1), after(1, 1, 5)], [true, false]);
  },
);
