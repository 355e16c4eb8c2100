import type { Keyspace } from '../../../../src/keyspace/keyspace.ts';
import type { Run } from '../run.ts';

/** Once clients and moves have ended, nothing remains of a transaction across groups, or of a wait. */
export function whatIsLeftOver({ fleet }: Run): string | null {
  for (const { name, leader } of fleet.groups) {
    const [first] = leader?.replica ? leftoversIn(leader.replica.keyspace) : [];
    if (first !== undefined) return `group ${name} keeps ${first}`;
  }
  const node = fleet.nodes.find(({ replica }) => replica?.waiters.count > 0);
  return node ? `commands wait on ${node.name} although their clients are gone` : null;
}

function leftoversIn(keyspace: Keyspace): string[] {
  const { crossGroup, programs } = keyspace;
  const { locks, decisions } = crossGroup.ledger;
  const found = [
    ...[...locks.values()].map((lock) => `a lock: ${JSON.stringify(lock)}`),
    ...[...decisions.values()].map((decision) => `a decision: ${JSON.stringify(decision)}`),
  ];
  programs.forEachName((name) => {
    if (/^(prepared|decided|ledger:(lock|decision)):/.test(name)) found.push(`a record: ${name}`);
  });
  for (const db of keyspace.databases()) {
    db.forEach((key) => {
      if (db.isForeign(key)) found.push(`a key of another group: ${key}`);
    });
  }
  return found;
}
