/** The option FORMAT of JSON.GET, which answers with the types of RESP3 in place of JSON text. */
import type { JsonPath } from '../../keyspace/json/path.ts';
import type { JsonNode, JsonReader } from '../../keyspace/json/reader.ts';
import { unquote } from '../../keyspace/json/values.ts';
import { BooleanReply, MapReply, type Reply } from '../../resp/reply.ts';
import { numberReply } from './numbers.ts';

const FORMATS = ['STRING', 'EXPAND1', 'EXPAND'] as const;
export type Format = (typeof FORMATS)[number];

/** Of an element of a reply, besides its text. */
const ELEMENT_BYTES = 48;

export interface Formatted {
  readonly format: Format;
  readonly paths: readonly JsonPath[];
}

/**
 * Takes the option out of the paths, which is how feature level 3 reads its words. Unless a format
 * follows it, the word `format` remains the legacy path to a member of that name.
 */
export function takeFormat(words: readonly JsonPath[]): Formatted {
  const paths: JsonPath[] = [];
  let format: Format = 'STRING';
  for (let i = 0; i < words.length; i++) {
    const named = isWord(words[i], 'FORMAT')
      ? FORMATS.find((one) => isWord(words[i + 1], one))
      : undefined;
    if (named === undefined) paths.push(words[i] as JsonPath);
    else {
      format = named;
      i++;
    }
  }
  return { format, paths };
}

function isWord(path: JsonPath | undefined, word: string): boolean {
  return path?.text.length === word.length && path.text.toUpperCase() === word;
}

/** With `asText`, as for EXPAND1, strings and containers stay JSON text, which that function lays out. */
export function expanded(
  reader: JsonReader,
  node: JsonNode,
  asText?: (text: string) => string,
): Reply {
  const kind = reader.kind(node);
  reader.meter.spendBytes(ELEMENT_BYTES);
  if (kind === 'null') return null;
  if (kind === 'boolean') return new BooleanReply(reader.text(node) === 'true');
  if (kind === 'number') return numberReply(reader.text(node));
  if (asText !== undefined) return asText(charged(reader, reader.text(node)));
  if (kind === 'string') return unquote(charged(reader, reader.text(node)));
  if (kind === 'array') {
    const elements: Reply[] = [];
    reader.forEach(node, (element) => elements.push(expanded(reader, element)));
    return elements;
  }
  const members: [Reply, Reply][] = [];
  reader.forEach(node, (member) => {
    reader.meter.spendBytes(2 * ELEMENT_BYTES);
    members.push([unquote(charged(reader, reader.name(member))), expanded(reader, member)]);
  });
  return new MapReply(members);
}

function charged({ meter }: JsonReader, text: string): string {
  meter.spendBytes(text.length);
  return text;
}
