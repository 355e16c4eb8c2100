/** Reads the manual's Markdown. Pages are named by their path in the checkout. */
import { readFileSync } from 'node:fs';
import { inCheckout } from '../../checkout.ts';

export interface CodeBlock {
  /** The page and line, for messages. */
  readonly place: string;
  /** Empty for an indented block, or a fence that names no language. */
  readonly language: string;
  readonly code: string;
}

export interface ShellStep {
  readonly command: string;
  /** The output that the page shows. */
  readonly output: string;
}

const BLOCK = /^ *(```|~~~)(.*)\n([\s\S]*?)^ *\1$|(?<=\n\n)(?:(?: {4}|\t).*\n)+/gm;

export function readPage(page: string): string {
  return readFileSync(inCheckout(page), 'utf8');
}

export function withoutCodeBlocks(text: string): string {
  return text.replace(BLOCK, '');
}

export function codeBlocks(page: string, text: string = readPage(page)): CodeBlock[] {
  return [...text.matchAll(BLOCK)].map((match) => ({
    place: `${page}:${text.slice(0, match.index).split('\n').length}`,
    language: match[2] ?? '',
    code: match[3] ?? match[0],
  }));
}

/** An `sh` block has a command on each line. A `console` block has `$ command`, then its output. */
export function shellSteps({ place, language, code }: CodeBlock): ShellStep[] {
  if (language !== 'sh' && !(language === 'console' && code.startsWith('$ ')))
    throw new Error(`No test can run the block at ${place}. Fence it as sh, console, js or ts`);
  const steps = code.split(language === 'sh' ? '\n' : /^\$ /m).filter((step) => step !== '');
  return steps.map((step) => {
    const [line = '', ...output] = step.trimEnd().split('\n');
    return { command: line.replace(/ +# .*/, ''), output: output.join('\n') };
  });
}

/** A program's output is shown in a comment after each `console.log`. */
export function shownOutput({ code }: CodeBlock): string {
  return [...code.matchAll(/console\.log\(.*\); +\/\/ (.*)/g)].map(([, line]) => line).join('\n');
}

/** Matches the whole output. `...` stands for any text within a line. */
export function outputPattern(shown: string): RegExp {
  const parts = shown.split('...').map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  return new RegExp(`^${parts.join('.+')}$`);
}

/** The README's two commands that pack and install balsa. `install/package.test.ts` runs them. */
export function installCommands(): string[] {
  const block = codeBlocks('README.md').find(({ code }) => code.startsWith('npm pack'));
  return (block === undefined ? [] : shellSteps(block)).slice(0, 2).map(({ command }) => command);
}
