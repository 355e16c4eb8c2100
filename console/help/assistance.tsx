import { Fragment, h, type VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { PromptView } from '../../src/status/api-data-types.ts';
import { get } from '../api.ts';
import { type Completion, completionOf } from './completion.ts';
import { helpReply } from './help.ts';
import { commandOf, type Docs, usageOf, wordsIn } from './lookup.ts';

/** The hint shows this many choices at a time. */
const MAX_CHOICES = 12;

const loadDocs = (): Promise<Docs> =>
  get<{ items: Docs }>('command/docs').then(({ items }) => items);

/** Answers `help` in the form of a command's reply. It fails if the user may not run COMMAND DOCS. */
export async function askHelp(input: string, db: number): Promise<PromptView> {
  return { db, replies: [helpReply(await loadDocs(), input)] };
}

/** The choices that Tab goes through. It holds as long as the input is the one that Tab has left. */
interface Cycle extends Completion {
  readonly index: number;
  readonly text: string;
  readonly caret: number;
}

export interface Assistance {
  readonly hint: VNode;
  /** Takes Tab if there is something to complete, and Escape. Otherwise Tab moves the focus as usual. */
  pressed(event: KeyboardEvent, input: HTMLTextAreaElement): void;
  /** Notes where the caret is. */
  moved(event: { readonly currentTarget: HTMLTextAreaElement }): void;
}

const lineBefore = (text: string, caret: number): string =>
  text.slice(0, caret).split('\n').at(-1) ?? '';

/** Gives the command line its completion and its syntax hint. */
export function useAssistance(text: string, setText: (text: string) => void): Assistance {
  const [docs, setDocs] = useState<Docs>([]);
  const [caret, setCaret] = useState(0);
  const [lastCycle, setCycle] = useState<Cycle | null>(null);
  // After Escape, Tab leaves the input as long as it has this text.
  const [dismissed, dismiss] = useState<string | null>(null);
  // The prompt works without the table, and `help` says why it is missing.
  useEffect(() => void loadDocs().then(setDocs, () => {}), []);
  const cycle = lastCycle?.text === text && lastCycle.caret === caret ? lastCycle : null;
  const pressed: Assistance['pressed'] = (event, input) => {
    if (event.key !== 'Tab') dismiss(event.key === 'Escape' ? text : null);
    const at = input.selectionStart;
    const isAtWordEnd = at === input.selectionEnd && !/\S/.test(text.charAt(at));
    if (event.key !== 'Tab' || dismissed === text || !isAtWordEnd) return;
    const { typed, choices } = cycle ?? completionOf(docs, lineBefore(text, at));
    const index = ((cycle?.index ?? -1) + 1) % choices.length;
    const word = choices[index];
    if (word === undefined) return;
    event.preventDefault();
    input.setRangeText(choices.length === 1 ? `${word} ` : word, at - typed.length, at, 'end');
    const after = { text: input.value, caret: input.selectionStart };
    setText(after.text);
    setCaret(after.caret);
    setCycle(choices.length === 1 ? null : { ...after, typed: word, choices, index });
  };
  const hint = <Hint docs={docs} line={lineBefore(text, caret)} cycle={cycle} />;
  return { hint, pressed, moved: ({ currentTarget }) => setCaret(currentTarget.selectionStart) };
}

interface HintProps {
  readonly docs: Docs;
  readonly line: string;
  readonly cycle: Cycle | null;
}

function Hint({ docs, line, cycle }: HintProps): VNode {
  const doc = commandOf(docs, wordsIn(line));
  const { choices } = cycle ?? completionOf(docs, line);
  const first = (cycle?.index ?? 0) - ((cycle?.index ?? 0) % MAX_CHOICES);
  const rest = choices.length - first - MAX_CHOICES;
  return (
    <div class="hint muted" id="prompt-hint">
      {doc !== undefined && (
        <p>
          <code>{usageOf(doc)}</code> {doc.summary}
        </p>
      )}
      {choices.length > 0 && (
        <p>
          Tab:
          {choices.slice(first, first + MAX_CHOICES).map((word, i) => (
            <Fragment key={word}>
              {' '}
              <code aria-current={first + i === cycle?.index}>{word}</code>
            </Fragment>
          ))}
          {rest > 0 && ` and ${rest} more`}
        </p>
      )}
    </div>
  );
}
