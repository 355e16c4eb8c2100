import type { Budget } from '../../budget/budget.ts';
import type { Columns, Span } from '../../keyspace/sorted-set/range.ts';
import type { SortedSet } from '../../keyspace/sorted-set/sorted-set.ts';
import { DoubleReply, PairsReply, type Reply } from '../../resp/reply.ts';

/** Bytes per element in a reply. */
export const MEMBER_BYTES = 16;
export const SCORED_BYTES = 80;

/** Elements in the order of the reply, column by column. */
export class Elements implements Columns {
  readonly members: string[] = [];
  readonly scores: number[] = [];

  add(member: string, score: number): void {
    this.members.push(member);
    this.scores.push(score);
  }

  /** The elements of a span, in ascending or reverse order. */
  static of(set: SortedSet, span: Span, reverse: boolean): Elements {
    const elements = new Elements();
    set.collect(span, elements);
    if (reverse) {
      elements.members.reverse();
      elements.scores.reverse();
    }
    return elements;
  }

  /** The same as {@link reply}, charged to `budget`. */
  answer(budget: Budget, withScores: boolean): Reply {
    budget.answer(this.members.length, withScores ? SCORED_BYTES : MEMBER_BYTES);
    return this.reply(withScores);
  }

  /** Members, or members with scores: flat in RESP2, each pair an array in RESP3. */
  reply(withScores: boolean): Reply {
    return withScores ? this.#flat() : this.members;
  }

  /** Each pair as an array, in RESP2 too. */
  pairs(): Reply {
    return this.members.map((member, i) => [member, new DoubleReply(this.scores[i] as number)]);
  }

  #flat(): PairsReply {
    const items: Reply[] = [];
    this.members.forEach((member, i) => {
      items.push(member, new DoubleReply(this.scores[i] as number));
    });
    return new PairsReply(items);
  }
}
