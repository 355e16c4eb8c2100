import type { Database, Keyspace } from '../keyspace/keyspace.ts';

const MAX_ANSWERS = 4096;

interface Answers<Answer> {
  revision: number;
  readonly byName: Map<string, Answer>;
}

/**
 * Remembers what was looked up in `Keyspace.programs` until anything there changes, by an entry, a
 * rollback or a snapshot. So it always answers as the look-up would, on every node.
 */
export class ProgramMemo<Answer, Name extends string = string> {
  readonly #lookUp: (keyspace: Keyspace, name: Name) => Answer;
  readonly #answers: WeakMap<Database, Answers<Answer>> = new WeakMap();

  /** `lookUp` must depend on the programs alone. Where it finds nothing, that is not remembered. */
  constructor(lookUp: (keyspace: Keyspace, name: Name) => Answer) {
    this.#lookUp = lookUp;
  }

  get(keyspace: Keyspace, name: Name): Answer {
    const answers = this.#valid(keyspace.programs);
    const known = answers.get(name);
    if (known !== undefined) return known;
    const answer = this.#lookUp(keyspace, name);
    if (answers.size >= MAX_ANSWERS) answers.clear();
    if (answer !== undefined) answers.set(name, answer);
    return answer;
  }

  #valid(programs: Database): Map<string, Answer> {
    const { revision } = programs;
    let answers = this.#answers.get(programs);
    if (answers === undefined) {
      answers = { revision, byName: new Map() };
      this.#answers.set(programs, answers);
    } else if (answers.revision !== revision) {
      answers.revision = revision;
      answers.byName.clear();
    }
    return answers.byName;
  }
}
