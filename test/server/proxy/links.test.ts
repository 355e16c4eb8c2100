import t from 'tap';
import { ServerEvents } from '../../../src/server/node/events.ts';
import { ProxyLinks } from '../../../src/server/proxy/links.ts';
import { LeaderRig } from './leader-rig.ts';
import { Wire } from './wire.ts';

t.test("a node's new link ends its old one, so nothing is appended behind the fence", async (t) => {
  const rig = new LeaderRig();
  const links = new ProxyLinks(rig.host, new ServerEvents());
  rig.link = links.open(new Wire(), 2);
  rig.send('incr first');
  links.open(new Wire(), 3);
  rig.send('incr second');
  links.open(new Wire(), 2);
  t.same(rig.send('incr late').ran, ['incr first', 'incr second']);
});
