import { Args } from '../resp/args.ts';
import { splitInline } from '../resp/inline.ts';
import { FileProblem } from './problem.ts';

/**
 * The files that the manifest of an append-only folder lists, in the order of loading: the base, then
 * the increments. Its lines are pairs, such as `file NAME seq 1 type b`. `text`: one byte per char.
 */
export function readManifest(path: string, text: string): readonly string[] {
  const bases: string[] = [];
  const increments: string[] = [];
  let sequence = 0;
  text.split('\n').forEach((line, i) => {
    const refuse = (why: string): FileProblem => new FileProblem(`${path}, line ${i + 1}: ${why}`);
    if (line.trim() === '' || line.startsWith('#')) return;
    const fields = pairsOf(line);
    const [name, type, seq] = ['file', 'type', 'seq'].map((field) => fields?.get(field));
    if (name === undefined || !/^[bhi]$/.test(type ?? '') || !/^\d+$/.test(seq ?? '')) {
      throw refuse('not a line of an AOF manifest');
    }
    if (/^\.{0,2}$|[/\\\0]/.test(name)) throw refuse('the name of a file must not be a path');
    if (type === 'b' && bases.length > 0) throw refuse('a second base file');
    if (type === 'i' && Number(seq) <= sequence) throw refuse('the sequence numbers do not rise');
    if (type === 'i') sequence = Number(seq);
    // The third type is history: files that are about to be deleted.
    if (type !== 'h')
      (type === 'b' ? bases : increments).push(Buffer.from(name, 'latin1').toString('utf8'));
  });
  if (bases.length + increments.length === 0) throw new FileProblem(`${path} lists no files`);
  return [...bases, ...increments];
}

function pairsOf(line: string): ReadonlyMap<string, string> | null {
  const bytes = Buffer.from(line, 'latin1');
  const args = new Args();
  if (splitInline(bytes, bytes.length, args) < 0 || args.count % 2 !== 0) return null;
  const pairs = new Map<string, string>();
  for (let i = 0; i < args.count; i += 2)
    pairs.set(args.string(i).toLowerCase(), args.string(i + 1));
  return pairs;
}
