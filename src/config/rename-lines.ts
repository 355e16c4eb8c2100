import { missingReason } from '../commands/missing.ts';
import type { Renames } from '../commands/policy/renames.ts';
import { wholeTable } from '../commands/whole-table.ts';
import type { Directive, Problems } from './directives.ts';

/** Nodes send these to each other's client port. */
const USED_BY_NODES: readonly string[] = ['auth', 'raft.peer', 'raft.node'];

/** Applies the `rename-command` directives in order: a later one sees the names of earlier ones. */
export function applyRenames(
  directives: readonly Directive[],
  renames: Renames,
  problems: Problems,
): void {
  if (directives.length === 0) return;
  const table = wholeTable();
  const find = (name: string): string | null => {
    const canonical = renames.canonical(name);
    if (canonical === null || canonical.includes('|')) return null;
    return table.get(canonical) !== undefined || missingReason(canonical) !== null
      ? canonical
      : null;
  };
  for (const directive of directives) {
    const [, from = '', to = ''] = directive.words.map((word) => word.toLowerCase());
    const canonical = find(from);
    if (directive.words.length !== 3) problems.add(directive, 'wrong number of arguments');
    // Container images add lines that a mounted file may have too.
    else if (
      to === '' &&
      renames.list().some(([old, name]) => old === from && name === '') &&
      canonical === null
    )
      continue;
    else if (canonical === null) problems.add(directive, 'No such command in rename-command');
    else if (USED_BY_NODES.includes(canonical)) {
      problems.add(
        directive,
        `nodes need ${canonical.toUpperCase()} to reach each other: restrict clients with ACL rules instead`,
      );
    } else if (to !== from && find(to) !== null)
      problems.add(directive, 'Target command name already exists');
    else renames.set(canonical, to);
  }
  // RAFT.CONFIG would be a way around a hidden CONFIG.
  const isKept = renames.list().some(([canonical]) => canonical === 'raft.config');
  if (find('config') !== 'config' && !isKept) renames.set('raft.config', '');
}
