import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { EffectiveUsers } from './effective-users.ts';

/** Where a server gets the users that it enforces. `EffectiveUsers` describes the members. */
export type UserSource = Pick<EffectiveUsers, keyof EffectiveUsers>;

const NO_FILE = new ErrorReply('ERR a gateway has no ACL file. Send the command to a node');

/** A gateway is told the users before it opens its port, and configures none of its own. */
export function mirroredUsers(mirror: Keyspace): UserSource {
  return {
    isComplete: true,
    isKnown: true,
    learn: () => 'known',
    current: () => mirror,
    readConfigured: () => [],
    loadFile: () => NO_FILE,
    saveFile: () => NO_FILE,
    propose: () => {},
    turn: () => {},
  };
}
