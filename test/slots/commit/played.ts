/**
 * Runs a flow to its end. `answers` has those that are not a plain `ok`, by kind and group, such as
 * `prepare b`. Returns the calls, the same in words for each round, and the flow's result.
 */
export function played(flow, answers = {}) {
  const nameOf = ({ kind, group }) => `${kind} ${group}`;
  const rounds = [];
  let step = flow.next();
  while (!step.done) {
    rounds.push(step.value);
    step = flow.next(step.value.map((call) => ({ status: 'ok', ...answers[nameOf(call)] })));
  }
  const said = rounds.map((calls) => calls.map(nameOf).join(', '));
  return { calls: rounds.flat(), said, result: step.value };
}
