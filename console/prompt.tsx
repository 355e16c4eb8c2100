import { Fragment, h, type VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { PromptView } from '../src/status/api-data-types.ts';
import { post } from './api.ts';
import { askHelp, useAssistance } from './help/assistance.tsx';
import { asksForHelp } from './help/help.ts';

const MAX_EXCHANGES = 100;
const MAX_ROWS = 10;

interface Exchange extends PromptView {
  readonly id: number;
  readonly command: string;
}

export interface Transcript {
  readonly exchanges: readonly Exchange[];
  readonly db: number;
  readonly isRunning: boolean;
  run(command: string): Promise<void>;
  clear(): void;
}

/** It outlasts a change of view. It is not stored, since commands may hold passwords. */
export function useTranscript(): Transcript {
  const [exchanges, setExchanges] = useState<readonly Exchange[]>([]);
  const [db, setDb] = useState(0);
  const [isRunning, setRunning] = useState(false);
  const run = async (command: string): Promise<void> => {
    const sent = { id: (exchanges.at(-1)?.id ?? 0) + 1, command, db, replies: [] };
    setExchanges([...exchanges, sent].slice(-MAX_EXCHANGES));
    setRunning(true);
    const asked = asksForHelp(command)
      ? askHelp(command, db)
      : post<PromptView>('command', { db, command });
    const answer = await asked.catch(({ message }: Error) => {
      return { db, replies: [{ text: `(error) ${message}`, isError: true }] };
    });
    setExchanges((all) =>
      all.map((one) => (one === sent ? { ...sent, replies: answer.replies } : one)),
    );
    setDb(answer.db);
    setRunning(false);
  };
  return { exchanges, db, isRunning, run, clear: () => setExchanges([]) };
}

function isInTransaction(text: string): boolean {
  return /multi|watch/i.test(text.match(/^\s*(multi|watch|exec|discard)\b/gim)?.at(-1) ?? '');
}

export function Prompt({ transcript }: { readonly transcript: Transcript }): VNode {
  const { exchanges, clear } = transcript;
  const log = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => void log.current?.scrollTo(0, log.current.scrollHeight), [exchanges]);
  return (
    <Fragment>
      <div class="toolbar">
        <h1>Prompt</h1>
        <button type="button" onClick={clear}>
          Clear
        </button>
      </div>
      <section class="card terminal">
        <div class="scroll" role="log" ref={log}>
          <p class="muted">
            Commands run as your user and reach all groups. Quote as in redis-cli. ↑ recalls a
            command, Shift+Enter adds a line, and Tab completes a word. Type help set to read about
            SET.
          </p>
          {exchanges.map(({ id, db, command, replies }) => (
            <div key={id}>
              <pre class="sent">
                <span class="muted">db{db}&gt;</span>
                <b>{command}</b>
              </pre>
              {replies.map(({ text, isError }, i) => (
                <pre key={i} class={isError ? 'failed' : undefined}>
                  {text}
                </pre>
              ))}
            </div>
          ))}
        </div>
        <CommandLine {...transcript} />
      </section>
    </Fragment>
  );
}

function CommandLine({ exchanges, db, isRunning, run }: Transcript): VNode {
  const input = useRef<HTMLTextAreaElement>(null);
  const [text, setText] = useState('');
  // How many commands back the text is from, and what was typed before that.
  const [recall, setRecall] = useState({ back: 0, draft: '' });
  const assistance = useAssistance(text, setText);
  useLayoutEffect(() => input.current?.focus(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isRunning || text.trim() === '') return;
    void run(text);
    setText('');
    setRecall({ back: 0, draft: '' });
  };
  const pressed = (event: KeyboardEvent): void => {
    if (event.shiftKey || event.isComposing) return;
    if (input.current !== null) assistance.pressed(event, input.current);
    if (event.key === 'Enter' && !isInTransaction(text)) submit(event);
    const step = { ArrowUp: 1, ArrowDown: -1 }[event.key] ?? 0;
    const caret = input.current?.selectionStart;
    const back = recall.back + step;
    const movesCaret = (step > 0 ? text.slice(0, caret) : text.slice(caret)).includes('\n');
    if (step === 0 || movesCaret || back < 0 || back > exchanges.length) return;
    event.preventDefault();
    const draft = recall.back === 0 ? text : recall.draft;
    setRecall({ back, draft });
    setText(exchanges[exchanges.length - back]?.command ?? draft);
  };
  return (
    <form onSubmit={submit}>
      <code class="muted">
        db{db}
        {isInTransaction(text) && '(TX)'}&gt;
      </code>
      <textarea
        ref={input}
        aria-label="Command"
        rows={Math.min(MAX_ROWS, text.split('\n').length)}
        spellcheck={false}
        autocapitalize="off"
        value={text}
        aria-describedby="prompt-hint"
        onInput={(event) => {
          setText(event.currentTarget.value);
          assistance.moved(event);
        }}
        onKeyDown={pressed}
        onKeyUp={assistance.moved}
        onClick={assistance.moved}
      />
      <button type="submit" class="primary" disabled={isRunning}>
        {isRunning ? 'Waiting…' : 'Run'}
      </button>
      {assistance.hint}
    </form>
  );
}
