import { wholeTable } from '../../../src/commands/whole-table.ts';
import { commandDocs } from '../../../src/features/http/command-docs.ts';
import type { CommandDocView } from '../../../src/status/api-data-types.ts';

/** The server's own commands, as the console gets them. */
export const DOCS: readonly CommandDocView[] = commandDocs(wholeTable());
