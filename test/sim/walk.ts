import type { CallReceiver } from './call-reports.ts';

/** The header of every walk. */
const LEGEND = `
What is indented is called by what stands above it, in another file. -> leads out of the node.
Left out: what a node does without a command too, functions that only hand on, calls that would add no
file to the list; and src/base and src/world, which are not counted either.`;

/** Where calls begin that are not the node's: the client, and the checksum of the simulator's trace. */
const BYSTANDERS = ['test/sim/sim-client.ts', 'raftlog/bytes.ts'];

export interface Call {
  readonly file: string;
  readonly name: string;
  readonly isShort: boolean;
  readonly calls: Call[];
}

/** Records which function called which. */
export class CallRecorder implements CallReceiver {
  /** Functions that have begun and not ended, innermost last; null: not recording. */
  #open: Call[] | null = null;

  enter(file: string, name: string, isShort: boolean): void {
    if (this.#open === null) return;
    const call: Call = { file, name, isShort, calls: [] };
    this.#open.at(-1)?.calls.push(call);
    this.#open.push(call);
  }

  leave(): void {
    this.#open?.pop();
  }

  /** Calls made to the node from outside while `run` ran. */
  record(run: () => void): Call[] {
    const all: Call = { file: '', name: '', isShort: false, calls: [] };
    this.#open = [all];
    run();
    this.#open = null;
    return all.calls.flatMap(callsOfNode);
  }
}

/** Leaves out the client, and the simulator around the node. */
function callsOfNode(call: Call): Call[] {
  if (BYSTANDERS.includes(call.file)) return [];
  return isOutside(call) ? call.calls.flatMap(callsOfNode) : [call];
}

function isOutside({ file }: Call): boolean {
  return file.startsWith('test/');
}

/**
 * A command's path through a node's files. `idle`: calls the node makes without a command. These
 * are left out, unless they lead to something else.
 */
export function walk(title: string, calls: readonly Call[], idle: readonly Call[]): string {
  const known = new Set(everyCall(idle).map(keyOf));
  const events = calls
    .map((call) => ({ ...call, calls: callsToOthers(call, known) }))
    .filter((call) => isNews(call, known));
  const places = new Map<string, number>();
  for (const { file } of everyCall(events)) places.set(file, (places.get(file) ?? 0) + 1);
  const listed = thinned(events, places);
  const own = everyCall(calls).filter((call) => !known.has(keyOf(call)));
  const counts = `${filesOf(own)} files, ${filesOf(everyCall(listed))} of them below`;
  return [
    `${title}: ${counts}; with all that a turn does anyway: ${filesOf(everyCall(calls))}\n${LEGEND}`,
    ...listed.map((event) => linesOf(event, '').join('\n')),
  ].join('\n\n');
}

function filesOf(calls: readonly Call[]): number {
  const inside = calls.filter((call) => !isOutside(call));
  return new Set(inside.map(({ file }) => file)).size;
}

function keyOf({ file, name }: Call): string {
  return `${file} ${name}`;
}

function everyCall(calls: readonly Call[]): Call[] {
  return calls.flatMap((call) => [call, ...everyCall(call.calls)]);
}

function isNews(call: Call, known: ReadonlySet<string>): boolean {
  return call.calls.length > 0 || !known.has(keyOf(call));
}

/**
 * Calls a function makes to other files and outside, each once. Functions in its own file, and
 * short ones that only pass calls on, are skipped.
 */
function callsToOthers(from: Call, known: ReadonlySet<string>): Call[] {
  const found = new Map<string, Call>();
  const look = (calls: readonly Call[]): void => {
    for (const call of calls) {
      const leadsOut = isOutside(call);
      if (leadsOut && call.name.startsWith('#')) continue;
      if (!leadsOut && (call.file === from.file || call.isShort)) {
        look(call.calls);
        continue;
      }
      const same = found.get(keyOf(call)) ?? { ...call, calls: [] };
      if (!leadsOut) same.calls.push(...call.calls);
      found.set(keyOf(call), same);
    }
  };
  look(from.calls);
  return [...found.values()]
    .map((call) => ({ ...call, calls: callsToOthers(call, known) }))
    .filter((call) => isNews(call, known));
}

/**
 * Leaves out calls that lead to no other file, except the first into a file that would otherwise be
 * missing. `places` counts how often each file is listed.
 */
function thinned(calls: readonly Call[], places: Map<string, number>): Call[] {
  const kept: Call[] = [];
  for (const call of calls.toReversed()) {
    const below = thinned(call.calls, places);
    const count = places.get(call.file) ?? 0;
    const isSpare = below.length === 0 && count > 1 && !isOutside(call);
    if (isSpare) places.set(call.file, count - 1);
    else kept.unshift({ ...call, calls: below });
  }
  return kept;
}

function linesOf(call: Call, indent: string): string[] {
  const file = call.file.replace(/^src\//, '').replace(/^test\/sim\/sim-(.*)\.ts$/, '-> $1');
  const line = `${indent}${file}  ${call.name}`;
  return [line, ...call.calls.flatMap((inner) => linesOf(inner, `${indent}  `))];
}
