import type { Done } from '../../../client/connection.ts';
import { INDEXES, type Skipped, SkippedList } from '../../../commands/follow/skipped.ts';
import { quoted } from '../../../redis-files/problem.ts';
import { isError, SimpleString } from '../../../resp/reply.ts';
import type { ReplicationHost } from '../host.ts';

/** How many names a reply has, and how many the log. */
const IN_REPLY = 3;
const IN_LOG = 100;

/**
 * For a promotion that is about to be proposed: logs what following has skipped, because the entry drops
 * that list and can take effect without its reply. The result adds the warning to an OK.
 */
export function warningOfSkipped({ node, logger }: ReplicationHost, done: Done): Done {
  const all = node.replica === null ? [] : SkippedList.of(node.replica.keyspace).all();
  if (all.length === 0) return done;
  logger.warning(`Promoting a copy that ${lacks(all, IN_LOG)}`);
  return (reply) => {
    if (isError(reply)) return done(reply);
    const start = reply instanceof SimpleString && reply.text !== 'OK' ? `${reply.text};` : 'OK';
    done(new SimpleString(`${start} incomplete: this cluster ${lacks(all, IN_REPLY)}`));
  };
}

function lacks(all: readonly Skipped[], most: number): string {
  const names = all
    .slice(0, most)
    .map(({ db, name, type }) => `${quoted(name)} (${type}${db > 0 ? `, database ${db}` : ''})`);
  const what = all.some(({ db }) => db === INDEXES) ? 'keys and search indexes' : 'keys';
  const more = all.length > most ? ', ...' : '';
  return `lacks ${all.length} of the source's ${what}, which following has skipped: ${names.join(', ')}${more}`;
}
