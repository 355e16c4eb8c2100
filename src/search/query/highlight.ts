import type { Budget } from '../../budget/budget.ts';
import { excerpt, refuse } from '../errors.ts';
import type { Highlight } from '../request.ts';
import type { Field, Source } from '../schema.ts';
import { WordReader } from '../text/word-reader.ts';
import type { Matches } from './matches.ts';

const STEPS_PER_CHAR = 30;

const reader: WordReader = new WordReader();

/** Puts tags around the words by which a document has matched. */
export class Highlighter {
  readonly #matches: Matches;
  readonly #highlight: Highlight;
  readonly #budget: Budget;
  /** The chosen fields, and their numbers in the text index. */
  readonly #fields: { readonly field: Field; readonly number: number }[];

  constructor(matches: Matches, highlight: Highlight, budget: Budget) {
    const { schema, text } = matches.index;
    for (const name of highlight.fields ?? [])
      if (!schema.fields.has(name)) refuse(`Property \`${excerpt(name)}\` is not in schema`);
    this.#matches = matches;
    this.#highlight = highlight;
    this.#budget = budget;
    const chosen = highlight.fields && new Set(highlight.fields);
    this.#fields = (text?.fields ?? [])
      .map(({ field }, number) => ({ field, number }))
      .filter(({ field }) => chosen?.has(field.name) ?? true);
  }

  /** Returns a function that marks the first value at a source of this document. */
  of(document: number): (source: Pick<Source, 'identifier'>, value: string) => string {
    const hits = this.#matches.matcher.hitsIn(Int32Array.of(document));
    const positions = hits?.positionsAt(0, this.#matches.query.filter) ?? new Set();
    const words = hits?.wordsAt(0);
    // By field: whether each of its words is marked.
    const marks: boolean[][] = [];
    for (let place = 0; place < (words?.count ?? 0); place++) {
      const field = words?.fields[place] as number;
      marks[field] ??= [];
      marks[field].push(positions.has(words?.positions[place] as number));
    }
    return ({ identifier }, value) => {
      this.#budget.look(this.#fields.length);
      const found = this.#fields.find(({ field }) => field.identifier === identifier);
      return found === undefined ? value : this.#marked(value, marks[found.number] ?? []);
    };
  }

  #marked(text: string, marks: readonly boolean[]): string {
    const { open, close } = this.#highlight;
    const { stopWords, level } = this.#matches.index.schema;
    const last = marks.lastIndexOf(true);
    const pieces: string[] = [];
    let copied = 0;
    this.#budget.spendSteps(text.length * STEPS_PER_CHAR);
    for (let at = 0, place = 0; place <= last && reader.read(text, at, level); at = reader.end) {
      if (stopWords.has(reader.word) || marks[place++] !== true) continue;
      this.#budget.answer(4);
      this.#budget.spendBytes(open.length + close.length);
      pieces.push(
        text.slice(copied, reader.start),
        open,
        text.slice(reader.start, reader.end),
        close,
      );
      copied = reader.end;
    }
    return pieces.join('') + text.slice(copied);
  }
}
