import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { inCheckout, ROOT } from '../../checkout.ts';
import { type LaunchedProcess, launch } from '../../support/launch.ts';
import { eventually, freePort, temporaryFolder } from '../../support/real-cluster.ts';
import {
  type CodeBlock,
  installCommands,
  outputPattern,
  readPage,
  type ShellStep,
  shellSteps,
  shownOutput,
} from './pages.ts';

/** Commands that run until Ctrl-C, and what each prints once the reader may go on. */
const LONG_RUNNING: readonly (readonly [command: RegExp, ready: string])[] = [
  [/^make cluster$/, 'Ctrl-C stops'],
  [/^bin\/balsa-server /, 'Ready to accept connections'],
  [/^redis-cli .* -r -1 /, '(integer)'],
];

/** These build and start the test run itself, so it can only check that the Makefile has them. */
const OWN_TARGET = /^make (programs|test)$/;

export function isProgram({ language }: CodeBlock): boolean {
  return language === 'js' || language === 'ts';
}

/** Follows a page as a user would, with free ports and a temporary folder, and checks what it prints. */
export class Reader {
  /** The long-running commands, as the page has them. */
  readonly terminals: { command: string; child: LaunchedProcess }[] = [];
  readonly #t: Test;
  readonly #folder = temporaryFolder('manual');
  #firstPort = 0;
  #gatewayPort = 0;

  constructor(t: Test) {
    this.#t = t;
    t.teardown(async () => {
      await Promise.all(this.terminals.map(({ child }) => child.stop('SIGTERM')));
      rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
    });
  }

  async follow(block: CodeBlock): Promise<void> {
    if (isProgram(block)) return this.#runProgram(block);
    this.#firstPort ||= await freePort(3);
    this.#gatewayPort ||= await freePort();
    for (const step of shellSteps(block)) {
      const target = OWN_TARGET.exec(step.command)?.[1];
      if (target !== undefined)
        this.#t.ok(readPage('Makefile').includes(`\n${target}:`), step.command);
      else if (!installCommands().includes(step.command)) await this.#type(step);
    }
  }

  async #type({ command, output }: ShellStep): Promise<void> {
    const ready = LONG_RUNNING.find(([pattern]) => pattern.test(command))?.[1];
    if (ready !== undefined) {
      const child = this.#shell(`exec ${command}`);
      this.terminals.push({ command, child });
      await child.until(command, () => child.output.includes(ready) || undefined);
      return;
    }
    const expected = outputPattern(output);
    // A page shows INFO as it is once the cluster has settled. All else must work at the first try.
    const isStatus = /^redis-cli -p \d+ INFO /.test(command);
    const poll = async (): Promise<string> => {
      const printed = await outputOf(this.#shell(command));
      if (isStatus && !expected.test(printed)) throw new Error(`It prints ${printed}`);
      return printed;
    };
    this.#t.match(await (isStatus ? eventually(command, poll) : poll()), expected, command);
  }

  #shell(command: string): LaunchedProcess {
    const line = command
      .replace('make cluster', 'make --old-file=programs cluster PORT=5001 DIR=/tmp/cluster')
      .replace(/\b[56]00[1-3]\b/g, (port) => String(Number(port) - 5001 + this.#firstPort))
      .replace('--port 6379 --gateway', `--port ${this.#gatewayPort} --gateway`)
      .replaceAll('/tmp/', `${this.#folder}/`);
    // FAKETTY makes redis-cli format its replies as in a terminal.
    const env = { PATH: process.env['PATH'], FAKETTY: '1' };
    return launch(['sh', '-c', line], { cwd: ROOT, env });
  }

  /** Runs the block as a module of a new project, which has only what the README installs. */
  async #runProgram(block: CodeBlock): Promise<void> {
    const cwd = path.join(this.#folder, block.place.replace(/\W/g, '-'));
    mkdirSync(path.join(cwd, 'node_modules'), { recursive: true });
    symlinkSync(ROOT, path.join(cwd, 'node_modules/balsa'));
    symlinkSync(inCheckout('node_modules/ioredis'), path.join(cwd, 'node_modules/ioredis'));
    writeFileSync(path.join(cwd, 'app.mjs'), await javaScriptOf(block));
    const printed = await outputOf(launch([process.execPath, 'app.mjs'], { cwd }));
    this.#t.match(printed, outputPattern(shownOutput(block)), block.place);
  }
}

async function javaScriptOf({ language, code }: CodeBlock): Promise<string> {
  if (language === 'js') return code;
  const { default: ts } = await import('typescript');
  return ts.transpile(code, { target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.ES2022 });
}

async function outputOf(child: LaunchedProcess): Promise<string> {
  const { code, signal } = await child.ended;
  if (code !== 0) throw new Error(`It exited with ${code ?? signal}: ${child.output}`);
  return child.output.replaceAll('\r', '').trimEnd();
}
