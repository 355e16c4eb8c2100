import type { CommandTable } from '../../../commands/command-table.ts';
import type { ErrorReply } from '../../../resp/reply.ts';
import type { Shared } from '../../../server/node/shared.ts';
import type { Groups } from '../../sharding/groups.ts';

export interface FollowHost extends Shared {
  readonly table: CommandTable;
  readonly groups: Groups;
  readonly facts: { readonly sourceRefusal: ErrorReply | null };
}
