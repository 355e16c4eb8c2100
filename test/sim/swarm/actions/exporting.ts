/** An export at any moment. The file counts as a read of each counter, and holds no half of a transaction. */
import type { Prng } from '../../../../src/base/prng.ts';
import { type Dataset, imported } from '../../../redis-files/fixture.ts';
import { admin, type Ran } from '../admin.ts';
import { counterKey, newHistory } from '../clients/counters.ts';
import { newSpreads } from '../clients/cross-group/spread.ts';
import type { Feature } from '../feature.ts';
import { TAGS } from '../keys.ts';
import { withUsualReplyRoom } from '../limits.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel, keepsLastingKeys } from '../settings.ts';
import { isUndisturbed } from './restarts.ts';

const ATTEMPTS = 5;

function recordCounters(
  run: Run,
  data: Dataset,
  keys: readonly string[],
  { start, text }: Ran,
): void {
  const history = run.state(newHistory);
  for (const key of keys.filter((one) => run.keys.isCurrent(one))) {
    history.operations.push({
      client: ++history.clients,
      kind: 'get-counter',
      key,
      start,
      end: run.now,
      outcome: 'ok',
      value: String(data.call('GET', key) ?? 0),
      place: { connection: 0, order: 0 },
      mayBeOld: text.includes('the latest writes may be missing'),
    });
  }
}

async function exportOnce(run: Run, random: Prng): Promise<boolean> {
  const node = pick(
    random,
    run.fleet.nodes.filter(({ isVoter }) => isVoter),
  );
  if (node === undefined) return false;
  const machine = run.newMachine('admin');
  const keys = TAGS.map((tag) => counterKey(run, tag));
  const spreads = run.state(newSpreads).filter((one) => one.holds && one.isReady);
  const args = ['export', '--from', node.at, 'dump.rdb'];
  const ran = await withUsualReplyRoom(() => admin(run, args, { machine }));
  if (ran.status !== 0 || node.isForeign) return false;
  const { data } = imported(machine.disk.contents('dump.rdb') as Buffer);
  recordCounters(run, data, keys, ran);
  for (const spread of spreads) {
    data.call('SELECT', `${spread.db}`);
    spread.judge(
      'an export',
      spread.reads.map((words) => data.call(...words)),
    );
  }
  run.count('exports read');
  return true;
}

export const exportFile: Feature = {
  name: 'export',
  chance: 0.2,
  maxSteps: 4,
  fits: (draft) => keepsLastingKeys(draft) && isAboveFirstLevel(draft),
  async run(run, random) {
    const start = run.now;
    for (let left = ATTEMPTS; left > 0; left--) {
      if (await exportOnce(run, random)) return true;
      await run.hold(random.below(3000));
    }
    if (
      isUndisturbed(run, start) &&
      !run.conditions.held(['load', 'moving', 'failing-snapshots'], start)
    )
      run.fail('recovery', 'a healthy cluster cannot be exported');
    return false;
  },
};
