/** Deliberately planted bugs: the random runs must find each. PLANTED=no skips them. */
import t from 'tap';
import type { Listener, ListenerEvents, Network, World } from '../../../src/world/world.ts';
import { queue } from './queue.ts';

interface Planted {
  readonly title: string;
  readonly view: (world: World) => World;
  readonly run: (
    seed: number,
    view: (world: World) => World,
  ) => { readonly problems: readonly string[] };
  /** What the run must report. */
  readonly finds: RegExp;
}

const SEEDS = 3;

/** A network that changes the events of accepted connections. */
function withListener(world: World, change: (events: ListenerEvents) => ListenerEvents): World {
  const { network } = world;
  const changed: Network = {
    listen: (at, events): Listener => network.listen(at, change(events)),
    connect: (to, events) => network.connect(to, events),
    useTls: (settings, tell) => network.useTls(settings, tell),
    localAddresses: () => network.localAddresses(),
  };
  return { ...world, network: changed };
}

/** The server is told of a client only when it is gone, which a half-closed connection never reports. */
function deafToEnds(world: World): World {
  return withListener(world, (events) => ({
    ready: (error) => events.ready(error),
    accepted: (socket) => {
      const heard = events.accepted(socket);
      return {
        data: (chunk) => heard.data(chunk),
        ended: () => {},
        drained: () => heard.drained?.(),
        closed: (error) => heard.closed(error),
      };
    },
  }));
}

const PLANTED: readonly Planted[] = [
  {
    title: 'the end of what a client sends is not noticed',
    view: deafToEnds,
    run: queue,
    finds: /is lost/,
  },
];

for (const { title, view, run, finds } of PLANTED) {
  const skip = process.env['PLANTED'] === 'no';
  t.test(`found: ${title}`, { skip }, async (t) => {
    let found: string | undefined;
    for (let seed = 1; seed <= SEEDS && found === undefined; seed++) {
      found = run(seed, view).problems.find((problem) => finds.test(problem));
    }
    t.ok(found, found ?? 'it is not found');
  });
}
