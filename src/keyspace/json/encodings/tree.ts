/** Encoding version 0, of RedisJSON 1. Each node is its type and then its content, as items of a module. */
import { demand } from '../../rdb/malformed.ts';
import type { ModuleReader } from '../../rdb/module.ts';
import type { Meter } from '../meter.ts';
import { TextWriter } from './text-writer.ts';

const NULL = 0x01;
const STRING = 0x02;
const DOUBLE = 0x04;
const INTEGER = 0x08;
const BOOLEAN = 0x10;
const OBJECT = 0x20;
const ARRAY = 0x40;
/** A name and a node, inside an object. */
const MEMBER = 0x80;

/** The JSON text of a tree. Throws `Malformed`. */
export function treeText(from: ModuleReader, meter: Meter): string {
  const into = new TextWriter(meter);
  copyNode(from, into, 0);
  return into.text();
}

function copyNode(from: ModuleReader, into: TextWriter, depth: number): void {
  into.checkDepth(depth);
  const type = from.unsigned();
  if (type === NULL) into.token('null');
  else if (type === STRING) into.string(from.bytes());
  else if (type === DOUBLE) into.float(from.double());
  else if (type === INTEGER) into.token(String(from.signed()));
  else if (type === BOOLEAN) into.token(booleanText(from.text()));
  else if (type === OBJECT || type === ARRAY) copyContainer(from, into, depth, type === OBJECT);
  else demand(false, `a JSON document with a node of the unknown type ${type}`);
}

function booleanText(digit: string): string {
  demand(digit === '0' || digit === '1', 'a JSON document with a boolean that is not 0 or 1');
  return String(digit === '1');
}

function copyContainer(
  from: ModuleReader,
  into: TextWriter,
  depth: number,
  isObject: boolean,
): void {
  const count = from.unsigned();
  into.token(isObject ? '{' : '[');
  for (let i = 0; i < count; i++) {
    if (i > 0) into.token(',');
    if (isObject) {
      demand(from.unsigned() === MEMBER, 'a JSON document with a member that has no name');
      into.string(from.bytes());
      into.token(':');
    }
    copyNode(from, into, depth + 1);
  }
  into.token(isObject ? '}' : ']');
}
