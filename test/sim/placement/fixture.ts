import { runAdmin } from '../../../src/admin/cli.ts';
import { isError } from '../../../src/resp/reply.ts';
import { plain } from '../scene.ts';
import { toolsOn } from '../swarm/admin.ts';

export const PROXY = ['--raft.follower-proxy', 'yes'];

export function rule(s, line, group = 0) {
  return s.call(s.groups[group].leader(), 'RAFT.SLOTS', 'RULE', ...line.split(' '));
}

/** Sends a command, and returns a function that waits for its reply. */
export function sent(s, client, line) {
  let outcome = null;
  client.send(line.split(' '), (result) => {
    outcome = result;
  });
  return () => {
    s.groups[0].until(line, () => outcome !== null);
    if (outcome.kind !== 'reply') return outcome.kind;
    return isError(outcome.reply) ? `-${outcome.reply.text}` : plain(outcome.reply);
  };
}

/** The reply to the last of these commands. */
export function last(s, client, ...lines) {
  return lines.map((line) => sent(s, client, line)()).at(-1);
}

/** Links a new group of one, without slots. */
export function grow(s, options = []) {
  const node = s.start(1, options).node(0);
  const { host, port } = s.groups[0].leader().address;
  s.must(node, 'CLUSTER', 'MEET', host, port);
  s.must(node, 'CLUSTER', 'SETSLOT', 0, 'IMPORTING', s.must(s.leader(0), 'CLUSTER', 'MYID'));
  s.pass(1000);
  return node;
}

let runs = 0;

export async function admin(s, line) {
  const lines = [];
  let status = null;
  runAdmin(line.split(' '), toolsOn(s.simulation.machine(`admin${runs++}`), lines)).then(
    (code) => (status = code),
  );
  while (status === null) {
    s.pass(5);
    await new Promise(setImmediate);
  }
  return `${lines.join('\n')}\nexit ${status}`;
}
