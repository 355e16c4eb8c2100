import type { Checker, Operation, Outcome, Violation } from '../history.ts';

/** One command on a counter. Its value is known if its outcome is `ok`. */
export interface PipelinedCommand {
  readonly kind: 'incr' | 'read';
  readonly key: string;
  readonly outcome: Outcome;
  readonly value: number;
}

export interface Pipeline {
  readonly commands: readonly PipelinedCommand[];
}

/** A point at which a command takes effect, or one between two such points on a key. */
interface Point {
  readonly next: Point[];
  /** The number of points that must come first and have no time yet. */
  awaited: number;
  earliest: number;
  readonly operation?: Operation<Pipeline>;
}

function order(first: Point | undefined, second: Point): void {
  if (first === undefined) return;
  first.next.push(second);
  second.awaited++;
}

/** Orders the answered commands by their pipelines, and on each key by their values. */
function pointsOf(history: readonly Operation<Pipeline>[]): Point[] {
  const points: Point[] = [];
  const byKey = new Map<string, Map<number, Point[]>>();
  for (const operation of history) {
    let previous: Point | undefined;
    for (const { kind, key, outcome, value } of operation.action.commands) {
      if (outcome !== 'ok') continue;
      const point = { next: [], awaited: 0, earliest: operation.start, operation };
      order(previous, point);
      previous = point;
      points.push(point);
      const ranks = byKey.get(key) ?? new Map();
      const rank = 2 * value + Number(kind === 'read');
      byKey.set(key, ranks.set(rank, [...(ranks.get(rank) ?? []), point]));
    }
  }
  for (const ranks of byKey.values()) {
    let before: Point | undefined;
    for (const [, equals] of [...ranks].sort(([a], [b]) => a - b)) {
      const after = { next: [], awaited: 0, earliest: 0 };
      for (const point of equals) {
        order(before, point);
        order(point, after);
      }
      points.push(after);
      before = after;
    }
  }
  return points;
}

function misordered(history: readonly Operation<Pipeline>[]): Violation[] {
  const points = pointsOf(history);
  const ready = points.filter(({ awaited }) => awaited === 0);
  for (const { next, earliest, operation } of ready) {
    if (operation !== undefined && earliest > operation.end) {
      const text = `A command that was answered by ${operation.end} follows one that was sent at ${earliest}.`;
      return [{ name: 'out of real-time order', text, operations: [operation] }];
    }
    for (const point of next) {
      point.earliest = Math.max(point.earliest, earliest);
      if (--point.awaited === 0) ready.push(point);
    }
  }
  const stuck = new Set(
    points.flatMap(({ awaited, operation }) => (awaited > 0 && operation) || []),
  );
  if (stuck.size === 0) return [];
  const operations = [...stuck].sort((a, b) => a.start - b.start).slice(0, 4);
  return [
    {
      name: 'out of connection order',
      text: 'No order of the commands fits all pipelines.',
      operations,
    },
  ];
}

function miscounted(history: readonly Operation<Pipeline>[]): Violation[] {
  const most = new Map<string, number>();
  for (const { kind, key, outcome } of history.flatMap(({ action }) => action.commands))
    if (kind === 'incr' && outcome !== 'failed') most.set(key, (most.get(key) ?? 0) + 1);
  const seen = new Set<string>();
  for (const operation of history) {
    for (const { kind, key, outcome, value } of operation.action.commands) {
      if (outcome !== 'ok') continue;
      const text = `${key} has the value ${value}.`;
      if (value > (most.get(key) ?? 0))
        return [{ name: 'applied twice', text, operations: [operation] }];
      if (kind === 'read') continue;
      if (seen.has(text)) return [{ name: 'lost increment', text, operations: [operation] }];
      seen.add(text);
    }
  }
  return [];
}

/** Whether each command has run at most once, in an order that fits its pipeline and real time. */
export const checkPipelines: Checker<Pipeline> = (history) => [
  ...miscounted(history),
  ...misordered(history),
];
