import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import type TypeScript from 'typescript';

// An import would first scan its 9 MB for exports, and each of those is a getter.
const ts: typeof TypeScript = { ...createRequire(import.meta.url)('typescript') };

/** A function, method or accessor with a body. */
export interface FunctionFacts {
  readonly name: string;
  readonly line: number;
  readonly lines: number;
  /** Without the lines of nested functions. */
  readonly ownLines: number;
}

/** A name that is used, except as a property name or for something declared here. */
export interface Use {
  readonly name: string;
  readonly line: number;
}

/** Facts about one source file. Paths are relative to the checkout, with `/`. */
export interface SourceFile {
  readonly path: string;
  readonly lines: readonly string[];
  /** Numbers of the lines inside a single string, which cannot be broken. */
  readonly textLines: ReadonlySet<number>;
  /** Module names as written. */
  readonly imports: readonly string[];
  /** Imported files of the checkout. */
  readonly importedFiles: readonly string[];
  /** Exported functions, classes and constants. Types may be needed by the signatures of others. */
  readonly exports: readonly string[];
  /** What it imports from files of the checkout: `path name`. `path *`: everything. */
  readonly importedNames: readonly string[];
  /** It contains only re-exports. */
  readonly isBarrel: boolean;
  readonly hasDefaultExport: boolean;
  readonly functions: readonly FunctionFacts[];
  /** Every free name; `a.b` counts as well if `a` is such a name. */
  readonly uses: readonly Use[];
}

const PARSING = {
  languageVersion: ts.ScriptTarget.ES2023,
  jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
};

/** Reads and parses all TypeScript files below these folders of the current folder. */
export function readSourceTree(folders: readonly string[]): readonly SourceFile[] {
  return folders.flatMap(listFiles).map(readSource);
}

function listFiles(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.ts'))
    .map((entry) => path.posix.join(entry.parentPath, entry.name))
    .sort();
}

function readSource(file: string): SourceFile {
  const text = readFileSync(file, 'utf8');
  const source = ts.createSourceFile(file, text, PARSING, true);
  const imports: string[] = [];
  const functions: FunctionFacts[] = [];
  const uses: Use[] = [];
  const textLines = new Set<number>();
  let hasDefaultExport = false;
  let inner = 0;
  const lineOf = (position: number): number =>
    source.getLineAndCharacterOfPosition(position).line + 1;
  const visit = (node: TypeScript.Node): void => {
    const module = importedModule(node);
    if (module !== undefined) imports.push(module);
    if (isDefaultExport(node)) hasDefaultExport = true;
    if (
      ts.isStringLiteralLike(node) ||
      ts.isTemplateExpression(node) ||
      ts.isRegularExpressionLiteral(node)
    ) {
      const last = lineOf(node.getEnd());
      for (let line = lineOf(node.getStart(source)); line <= last; line++) textLines.add(line);
    }
    if (ts.isFunctionLike(node) && 'body' in node && node.body !== undefined) {
      const outer = inner;
      inner = 0;
      ts.forEachChild(node, visit);
      const line = lineOf(node.getStart(source));
      const lines = lineOf(node.getEnd()) - line + 1;
      functions.push({ name: functionName(node), line, lines, ownLines: lines - inner });
      // Its first and last line also belong to the enclosing function.
      inner = outer + Math.max(0, lines - 2);
      return;
    }
    for (const name of usedNames(node)) uses.push({ name, line: lineOf(node.getStart(source)) });
    ts.forEachChild(node, visit);
  };
  visit(source);
  return {
    path: file,
    lines: text.split('\n'),
    textLines,
    imports,
    importedFiles: imports
      .filter((module) => module.startsWith('.'))
      .map((module) => path.posix.join(path.posix.dirname(file), module)),
    exports: source.statements.flatMap(exportedValues),
    importedNames: source.statements.flatMap((statement) => namesImportedBy(statement, file)),
    isBarrel: source.statements.length > 0 && source.statements.every(isReExport),
    hasDefaultExport,
    functions,
    uses,
  };
}

function importedModule(node: TypeScript.Node): string | undefined {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) {
    const module = node.moduleSpecifier;
    return module !== undefined && ts.isStringLiteral(module) ? module.text : undefined;
  }
  if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
    const [module] = node.arguments;
    return module !== undefined && ts.isStringLiteral(module) ? module.text : undefined;
  }
  return undefined;
}

function exportedValues(statement: TypeScript.Statement): string[] {
  const isExported =
    ts.canHaveModifiers(statement) &&
    (ts.getModifiers(statement) ?? []).some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword);
  if (!isExported) return [];
  if (ts.isVariableStatement(statement)) {
    return statement.declarationList.declarations.map(({ name }) => name.getText());
  }
  const isValue = ts.isFunctionDeclaration(statement) || ts.isClassDeclaration(statement);
  return isValue && statement.name !== undefined ? [statement.name.text] : [];
}

function namesImportedBy(statement: TypeScript.Statement, file: string): string[] {
  const module = importedModule(statement);
  if (module === undefined || !module.startsWith('.')) return [];
  const from = path.posix.join(path.posix.dirname(file), module);
  const names = ts.isImportDeclaration(statement)
    ? statement.importClause?.namedBindings
    : ts.isExportDeclaration(statement) && statement.exportClause;
  if (!names || ts.isNamespaceImport(names) || ts.isNamespaceExport(names)) return [`${from} *`];
  return names.elements.map(({ name, propertyName }) => `${from} ${(propertyName ?? name).text}`);
}

function isReExport(statement: TypeScript.Statement): boolean {
  return ts.isExportDeclaration(statement) && statement.moduleSpecifier !== undefined;
}

function isDefaultExport(node: TypeScript.Node): boolean {
  if (ts.isExportAssignment(node)) return true;
  if (ts.isExportSpecifier(node)) return node.name.text === 'default';
  return (
    ts.canHaveModifiers(node) &&
    (ts.getModifiers(node) ?? []).some(({ kind }) => kind === ts.SyntaxKind.DefaultKeyword)
  );
}

/** Its own name, or that of the variable, property or test it belongs to. */
function functionName(node: TypeScript.SignatureDeclaration): string {
  if (ts.isConstructorDeclaration(node)) return 'constructor';
  if (node.name !== undefined) return node.name.getText();
  const { parent } = node;
  if (ts.isVariableDeclaration(parent) || ts.isPropertyAssignment(parent)) {
    return parent.name.getText();
  }
  if (ts.isCallExpression(parent)) {
    const title = parent.arguments.find(ts.isStringLiteralLike);
    return title === undefined ? parent.expression.getText() : title.text;
  }
  return 'a function';
}

function usedNames(node: TypeScript.Node): string[] {
  if (ts.isAwaitExpression(node)) return ['await'];
  if (!ts.isIdentifier(node)) return [];
  const { parent } = node;
  if (ts.isPropertyAccessExpression(parent) && parent.name === node) return [];
  if (ts.isQualifiedName(parent) && parent.right === node) return [];
  if ('name' in parent && parent.name === node) return [];
  if ('propertyName' in parent && parent.propertyName === node) return [];
  const qualified =
    ts.isPropertyAccessExpression(parent) && parent.expression === node
      ? [`${node.text}.${parent.name.text}`]
      : [];
  return [node.text, ...qualified];
}
