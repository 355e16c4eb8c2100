import { register } from 'node:module';
import ts from 'typescript';
import { compiledUrl } from '../checkout.ts';

/** Notified when a function begins or ends. `isShort`: one statement on one line. */
export interface CallReceiver {
  enter(file: string, name: string, isShort: boolean): void;
  leave(): void;
}

/** All sources except the commonly used ones; of the simulator the client, and the doors to the outside. */
const REPORTING =
  /\/dist\/((?:src\/(?!base|world)|raftlog\/|test\/sim\/(?:machine\/)?sim-(?:client|socket|files|snapshot-store)\b).*)\.js$/;

const RECEIVER = 'callReceiver';

/** From now on, functions of newly loaded modules report to `receiver`. */
export function reportCalls(receiver: CallReceiver): void {
  Object.assign(globalThis, { [RECEIVER]: receiver });
  register(compiledUrl('test/sim/call-reports.ts'));
}

interface Loaded {
  readonly format: string;
  readonly source?: string | Uint8Array | null;
}

/** Node calls this for every module, in a separate thread, which loads this file again. */
export async function load(
  url: string,
  context: object,
  next: (url: string, context: object) => Promise<Loaded>,
): Promise<Loaded> {
  const loaded = await next(url, context);
  const file = REPORTING.exec(url)?.[1];
  if (file === undefined || loaded.source == null) return loaded;
  return { format: loaded.format, source: withReports(`${file}.ts`, loaded.source.toString()) };
}

/** The same program, with every named function reporting its begin and end. */
function withReports(file: string, text: string): string {
  const pieces: string[] = [];
  let done = 0;
  const insert = (at: number, report: string): void => {
    pieces.push(text.slice(done, at), report);
    done = at;
  };
  const visit = (node: ts.Node): void => {
    const name = nameOf(node);
    const body = name === undefined ? undefined : (node as ts.FunctionLikeDeclaration).body;
    if (body === undefined || !ts.isBlock(body)) {
      ts.forEachChild(node, visit);
      return;
    }
    const { statements } = body;
    const isShort = statements.length <= 1 && !statements[0]?.getText().includes('\n');
    const called = [file, name, isShort].map((fact) => JSON.stringify(fact)).join(', ');
    insert(statements.pos, `${RECEIVER}.enter(${called}); try {`);
    ts.forEachChild(body, visit);
    insert(statements.end, `\n} finally { ${RECEIVER}.leave(); }`);
  };
  visit(ts.createSourceFile(file, text, ts.ScriptTarget.ES2023, true));
  return [...pieces, text.slice(done)].join('');
}

/** Undefined for accessors, generators, and functions written where they are passed. */
function nameOf(node: ts.Node): string | undefined {
  if (ts.isConstructorDeclaration(node)) return `new ${node.parent.name?.text}`;
  if (ts.isMethodDeclaration(node) || ts.isFunctionDeclaration(node)) {
    return node.asteriskToken === undefined ? node.name?.getText() : undefined;
  }
  if (!ts.isArrowFunction(node)) return undefined;
  const { parent } = node;
  const isNamed = ts.isVariableDeclaration(parent) || ts.isPropertyAssignment(parent);
  return isNamed ? parent.name.getText() : undefined;
}
