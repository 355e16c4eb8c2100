import { parseDouble } from '../../resp/numbers.ts';
import { excerpt, refuse, unsupported } from '../errors.ts';
import { type Token, withoutEscapes } from './lexer.ts';
import { slopIn } from './options.ts';
import type { QuerySource } from './source.ts';

export interface Attribute {
  readonly token: Token;
  /** In upper case. */
  readonly name: string;
  readonly value: string;
}

/** What attributes can say of any condition. */
export interface Attributes {
  weight?: number;
  slop?: number;
  isInOrder?: boolean;
}

/** After `=>`: reads `{$name: value; …}`. */
export function readAttributes(source: QuerySource): Attribute[] {
  const { lexer } = source;
  const attributes: Attribute[] = [];
  lexer.expect('{');
  while (!lexer.skip('}')) {
    source.countCondition();
    const token = lexer.expect('parameter');
    lexer.expect(':');
    const value = withoutEscapes(source.value());
    attributes.push({ token, name: token.text.toUpperCase(), value });
    lexer.skip(';');
  }
  return attributes;
}

/** Returns false if it is none of those that all conditions have. */
export function applyAttribute(to: Attributes, attribute: Attribute): boolean {
  const { name, value } = attribute;
  if (name === 'SLOP') to.slop = slopIn(value) ?? invalid(attribute);
  else if (name === 'INORDER') to.isInOrder = isTrue(attribute);
  else if (name === 'WEIGHT') {
    const weight = parseDouble(value) ?? -1;
    to.weight = weight >= 0 && Number.isFinite(weight) ? weight : invalid(attribute);
  } else if (name !== 'PHONETIC') return false;
  else if (isTrue(attribute)) unsupported('phonetic matching');
  return true;
}

function isTrue(attribute: Attribute): boolean {
  if (/^(true|1)$/i.test(attribute.value)) return true;
  return /^(false|0)$/i.test(attribute.value) ? false : invalid(attribute);
}

function invalid({ token, value }: Attribute): never {
  return refuse(`Invalid value (${excerpt(value)}) for \`${excerpt(token.text)}\``);
}
