import { h, type VNode } from 'preact';
import type { ClusterView } from '../src/status/api-types.ts';
import type { MoveStatus, SlotRange } from '../src/status/types.ts';
import { count, groupName, plural } from './format.ts';
import { type Column, Table } from './table.tsx';

const SLOTS = 16_384;
/** More ranges than this are counted, not listed. */
const MAX_LISTED = 4;

const sizeOf = (ranges: readonly SlotRange[]): number =>
  ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);

function listed(ranges: readonly SlotRange[]): string {
  if (ranges.length > MAX_LISTED) return plural(ranges.length, 'range');
  return ranges.map(([first, last]) => (first === last ? first : `${first}–${last}`)).join(', ');
}

function bars(ranges: readonly SlotRange[], kind: string, title: string): VNode[] {
  return ranges.map(([first, last]) => (
    <rect key={first} class={kind} x={first} width={last - first + 1} height="1">
      <title>{`${listed([[first, last]])}: ${title}`}</title>
    </rect>
  ));
}

const MOVE_COLUMNS: readonly Column<MoveStatus>[] = [
  { title: 'Moving slots', cell: ({ slots }) => listed(slots) },
  { title: 'From', cell: ({ source }) => groupName(source) },
  { title: 'To', cell: ({ target }) => groupName(target) },
  { title: 'Keys moved', kind: 'number', cell: ({ movedKeys }) => count(movedKeys) },
  { title: 'Progress', kind: 'wide', cell: (move) => <Progress {...move} /> },
];

function Progress({ slots, movedSlots, isRunning }: MoveStatus): VNode {
  const all = sizeOf(slots);
  return (
    <label>
      <progress value={movedSlots} max={all} />
      {isRunning ? `${count(movedSlots)} of ${plural(all, 'slot')}` : 'waiting'}
    </label>
  );
}

/** Which group holds which of the hash slots. The thin bar shows where slots are moving. */
export function SlotMap({ cluster: { groups } }: { readonly cluster: ClusterView }): VNode {
  const moves = groups.flatMap((group) => group.moves);
  const held = sizeOf(groups.flatMap(({ slots }) => slots));
  return (
    <section class="card slots">
      <header>
        <h2>Slots</h2>
        <span class="muted">
          {count(held)} of {count(SLOTS)} assigned
        </span>
      </header>
      <svg viewBox={`0 0 ${SLOTS} 1`} preserveAspectRatio="none" role="img" aria-label="Slot map">
        {groups.map(({ id, slots, leaderId }, i) =>
          bars(slots, `series-${i % 8}${leaderId === null ? ' unserved' : ''}`, groupName(id)),
        )}
      </svg>
      {moves.length > 0 && (
        <svg
          class="targets"
          viewBox={`0 0 ${SLOTS} 1`}
          preserveAspectRatio="none"
          role="img"
          aria-label="Targets of moves"
        >
          {moves.map(({ slots, target }) =>
            bars(
              slots,
              `series-${groups.findIndex(({ id }) => id === target) % 8}`,
              `moving to ${groupName(target)}`,
            ),
          )}
        </svg>
      )}
      <ul class="legend">
        {groups.map(({ id, slots, leaderId }, i) => (
          <li key={id}>
            <span class={`swatch series-${i % 8}`} />
            {groupName(id)}{' '}
            <span class="muted">
              {slots.length === 0 ? 'no slots' : listed(slots)}
              {slots.length > 0 && leaderId === null && ', not served'}
            </span>
          </li>
        ))}
      </ul>
      {moves.length > 0 && (
        <Table
          label="Slot moves"
          columns={MOVE_COLUMNS}
          rows={moves}
          keyOf={({ slots }) => slots.join()}
        />
      )}
    </section>
  );
}
