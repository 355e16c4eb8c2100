import { fail } from '../../base/assert.ts';
import { excerpt, refuse } from '../errors.ts';
import { VAMANA } from '../vector-fields.ts';
import { blobBytes, vectorIn } from '../vectors.ts';
import { Words } from '../words.ts';
import { readAttributes } from './attributes.ts';
import { type Token, withoutEscapes } from './lexer.ts';
import { numberIn, type QuerySource } from './source.ts';
import type { Distance, Filter, Origin, Query } from './syntax.ts';

/** They tune an approximate search. */
const TUNING = /^(EF_RUNTIME|EPSILON|HYBRID_POLICY|BATCH_SIZE|SHARD_K_RATIO)$/;
const VAMANA_TUNING = /^(SEARCH_WINDOW_SIZE|USE_SEARCH_HISTORY|SEARCH_BUFFER_CAPACITY)$/;

/** Reads KNN and VECTOR_RANGE, and collects the distances that they yield. */
export class VectorClauses {
  readonly distances: Distance[] = [];
  readonly #source: QuerySource;

  constructor(source: QuerySource) {
    this.#source = source;
  }

  /** After `VECTOR_RANGE`. */
  range(field: Token): Filter {
    const radius = numberIn(this.#source.number());
    if (radius < 0) refuse('Syntax error: the radius of VECTOR_RANGE is negative');
    const origin = this.#origin(field);
    this.#source.lexer.expect(']');
    return { kind: 'near', origin, radius };
  }

  /** After `=>`. */
  nearest(): Query['nearest'] {
    const source = this.#source;
    const { lexer } = source;
    lexer.expect('[');
    if (lexer.next.text.toUpperCase() !== 'KNN') lexer.fail('Syntax error: expected KNN');
    lexer.take();
    const count = new Words([source.value()]).integer('KNN');
    const origin = this.#origin(lexer.expect('field'));
    let name = `__${origin.field.name}_score`;
    while (!lexer.skip(']')) {
      const option = lexer.expect('word');
      const value = withoutEscapes(source.value());
      if (option.text.toUpperCase() === 'AS') name = value;
      else this.#requireTuning(origin, option);
    }
    if (lexer.skip('=>'))
      for (const { token, name: attribute, value } of readAttributes(source))
        if (attribute === 'YIELD_DISTANCE_AS') name = value;
        else if (attribute !== 'WEIGHT') this.#requireTuning(origin, token);
    return { count, distance: this.#yield({ ...origin, name, radius: Number.POSITIVE_INFINITY }) };
  }

  /** An attribute of a range that other conditions lack. */
  applyAttribute({ origin, radius }: Filter & { kind: 'near' }, token: Token, value: string): void {
    if (token.text.toUpperCase() === 'YIELD_DISTANCE_AS')
      this.#yield({ ...origin, name: value, radius });
    else this.#requireTuning(origin, token);
  }

  #requireTuning({ field }: Origin, token: Token): void {
    const name = token.text.toUpperCase();
    if (field.vector?.algorithm === VAMANA && VAMANA_TUNING.test(name)) return;
    if (!TUNING.test(name)) this.#source.lexer.fail('Unknown attribute', token);
  }

  #origin(name: Token): Origin {
    const source = this.#source;
    const field = source.knownField(name, 'VECTOR');
    const shape = field.vector ?? fail('a VECTOR field has a shape');
    const parameter = source.lexer.expect('parameter');
    const blob = source.valueOf(parameter);
    const vector = vectorIn(blob, shape);
    if (vector !== null) return { field, vector, parameter: parameter.text };
    if (blob.length === blobBytes(shape))
      refuse('ERR the query vector has a number that is not finite');
    return refuse(
      `ERR the query vector has ${blob.length} bytes, but \`${excerpt(field.name)}\` needs ${blobBytes(shape)}`,
    );
  }

  #yield(distance: Distance): Distance {
    const { name } = distance;
    if (this.#source.schema.fields.has(name))
      refuse(`Property \`${excerpt(name)}\` already exists in schema`);
    if (this.distances.some((other) => other.name === name))
      refuse(`Property \`${excerpt(name)}\` specified more than once`);
    this.distances.push(distance);
    return distance;
  }
}
