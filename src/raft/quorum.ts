/** Number of voters that form a majority of `count`. */
export function majority(count: number): number {
  return (count >> 1) + 1;
}

/**
 * The greatest value that a majority of `values` has reached. Given the log positions of all
 * voters, this is the one on a quorum of disks. 0 without voters.
 */
export function quorumValue(values: readonly number[]): number {
  const count = values.length;
  const needed = majority(count);
  let best = 0;
  // For a handful of values, counting is several times faster than sorting.
  for (let i = 0; i < count; i++) {
    const value = values[i] as number;
    let reached = 0;
    for (let k = 0; k < count; k++) if ((values[k] as number) >= value) reached++;
    if (reached >= needed && value > best) best = value;
  }
  return best;
}

export type Tally = 'won' | 'lost' | 'pending';

/** Outcome of a vote: `votes` maps voters to yes or no; missing voters have not answered. */
export function tally<Id>(voters: readonly Id[], votes: ReadonlyMap<Id, boolean>): Tally {
  let yes = 0;
  let no = 0;
  for (const voter of voters) {
    const vote = votes.get(voter);
    if (vote === true) yes++;
    else if (vote === false) no++;
  }
  const needed = majority(voters.length);
  if (yes >= needed) return 'won';
  return voters.length - no < needed ? 'lost' : 'pending';
}
