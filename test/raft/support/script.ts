import { Stage } from './stage.ts';

/** Gets the numbers matched by a form's groups: one node each, or a list of nodes. */
type Action = (stage: Stage, one: readonly number[], other: readonly number[]) => void;

/** A command for one node. */
function about(act: (stage: Stage, id: number) => void): Action {
  return (stage, [id = 0]) => act(stage, id);
}

/** The commands of a transcript, except `nodes` and `state`. */
const COMMANDS: readonly (readonly [form: RegExp, action: Action])[] = [
  [/^elect (\d+)$/, about((stage, id) => stage.elect(id))],
  [/^timeout (\d+)$/, about((stage, id) => stage.timeout(id))],
  [/^time (\d+)$/, about((stage, milliseconds) => stage.time(milliseconds))],
  [/^deliver$/, (stage) => stage.deliver()],
  [/^deliver until (\d+) leads$/, about((stage, id) => stage.deliverUntilLeader(id))],
  [/^deliver ([\d ]+) -> ([\d ]+)$/, (stage, from, to) => stage.deliverFrom(from, to)],
  [/^propose (\d+)$/, about((stage, id) => stage.propose(id))],
  [/^read (\d+)$/, about((stage, id) => stage.read(id))],
  [/^await commits (\d+)$/, about((stage, id) => stage.awaitCommits(id))],
  [/^transfer (\d+) -> (\d+)$/, (stage, [from = 0], [to = 0]) => stage.transfer(from, to)],
  [/^add (\d+)$/, about((stage, id) => stage.add(id))],
  [/^remove (\d+)$/, about((stage, id) => stage.remove(id))],
  [/^hold disk (\d+)$/, about((stage, id) => stage.holdDisk(id))],
  [/^release disk (\d+)$/, about((stage, id) => stage.releaseDisk(id))],
  [/^persist (\d+)$/, about((stage, id) => stage.persist(id))],
  [/^snapshot (\d+)$/, about((stage, id) => stage.snapshot(id))],
  [/^crash (\d+)$/, about((stage, id) => stage.crash(id))],
  [/^start (\d+)$/, about((stage, id) => stage.start(id))],
  [/^cut ([\d ]+) \| ([\d ]+)$/, (stage, left, right) => stage.cut(left, right)],
  [/^heal$/, (stage) => stage.heal()],
];

const NODES = /^nodes (\d+)(, one entry in each append)?$/;
const ENTRIES_PER_APPEND = 10;

/**
 * Plays a transcript and returns it with what happened. Lines that begin with a blank are results
 * of the last run: they are dropped and generated again. Lines that begin with `#` tell the story.
 */
export function play(text: string): string {
  const written: string[] = [];
  let stage: Stage | null = null;
  for (const line of text.split('\n')) {
    if (line.startsWith(' ')) continue;
    written.push(line);
    if (line === '' || line.startsWith('#')) continue;
    const nodes = NODES.exec(line);
    if (nodes !== null) {
      stage = new Stage(Number(nodes[1]), nodes[2] === undefined ? ENTRIES_PER_APPEND : 1);
      continue;
    }
    if (stage === null) throw new Error(`Before nodes: ${line}`);
    const told = line === 'state' ? stage.state() : perform(stage, line);
    written.push(...told.map((each) => `    ${each}`));
  }
  return written.join('\n');
}

/** Returns what happened. */
function perform(stage: Stage, line: string): string[] {
  for (const [form, action] of COMMANDS) {
    const match = form.exec(line);
    if (match === null) continue;
    const [one = [], other = []] = match.slice(1).map((ids) => ids.split(' ').map(Number));
    action(stage, one, other);
    return stage.takeLines();
  }
  throw new Error(`No such command: ${line}`);
}
