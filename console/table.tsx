import { type ComponentChildren, h, type VNode } from 'preact';
import { NO_VALUE } from './format.ts';
import { preview } from './value-text.tsx';

export interface Column<T> {
  readonly title: string;
  readonly cell: (row: T) => ComponentChildren;
  /** `wide` takes the remaining width, and wraps. */
  readonly kind?: 'number' | 'wide' | 'actions';
}

interface TableProps<T> {
  readonly label: string;
  readonly columns: readonly Column<T>[];
  readonly rows: readonly T[];
  readonly keyOf: (row: T) => string | number;
}

/** On a narrow screen each row becomes a card, with the titles as labels. */
export function Table<T>({ label, columns, rows, keyOf }: TableProps<T>): VNode {
  return (
    <table aria-label={label}>
      <thead>
        <tr>
          {columns.map(({ title, kind }) => (
            <th key={title} scope="col" class={kind}>
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)}>
            {columns.map(({ title, cell, kind }) => {
              const content = cell(row);
              const isBlank = content === NO_VALUE || undefined;
              return (
                <td key={title} class={kind} data-label={title} data-blank={isBlank}>
                  {content}
                </td>
              );
            })}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

interface RowButtonProps {
  readonly text: string;
  readonly isCurrent?: boolean;
  readonly isDisabled?: boolean;
  readonly open: () => void;
}

/** The name in a row, which opens what the row stands for. */
export function RowButton({ text, isCurrent, isDisabled, open }: RowButtonProps): VNode {
  return (
    <button
      type="button"
      class="link row"
      disabled={isDisabled}
      aria-current={isCurrent}
      onClick={open}
    >
      <code class="value">{preview(text)}</code>
    </button>
  );
}

interface PagerProps {
  readonly label: ComponentChildren;
  /** False: there is no such page. */
  readonly previous: false | (() => void);
  readonly next: false | (() => void);
}

export function Pager({ label, previous, next }: PagerProps): VNode | null {
  if (!previous && !next) return null;
  return (
    <footer class="pager">
      <div class="muted">{label}</div>
      <button type="button" disabled={!previous} onClick={previous || undefined}>
        Previous
      </button>
      <button type="button" disabled={!next} onClick={next || undefined}>
        Next
      </button>
    </footer>
  );
}
