/** MIGRATE moves lists to another cluster while a second client appends to them. No element may be lost. */
import type { Prng } from '../../../../src/base/prng.ts';
import { Connection } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { TAGS } from '../keys.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { isAboveFirstLevel, keepsLastingKeys } from '../settings.ts';
import { insist } from '../shapes.ts';
import { finalRead, repeat } from './pace.ts';
import { CERTIFICATES } from './tls.ts';

/** Milliseconds. No fault stops a node for as long, and none touches the target. */
const TIMEOUT = '60000';

interface List {
  readonly key: string;
  /** The elements that were acknowledged. */
  readonly elements: readonly string[];
  /** MIGRATE has answered OK. */
  readonly hasMoved: boolean;
}

const newMigrations = (): { target?: Node; lists: List[] } => ({ lists: [] });

async function migrateOne(
  run: Run,
  random: Prng,
  [mover, writer]: Connection[],
  key: string,
): Promise<void> {
  const { target, lists } = run.state(newMigrations);
  const { requirepass } = target.settings;
  if ((await writer.call('RPUSH', key, 'first')).error !== '') return;
  const elements = ['first'];
  const login = requirepass === undefined ? [] : ['AUTH', requirepass];
  const moving = mover.call('MIGRATE', target.address.host, '6379', key, '0', TIMEOUT, ...login);
  for (let left = random.below(4); left > 0; left--) {
    await run.sleep(3 * random.float());
    const { value, error } = await writer.call('RPUSHX', key, `${left}`);
    if (error === '' && value !== 0) elements.push(`${left}`);
  }
  const { value } = await moving;
  if (value === 'NOKEY' && run.keys.isCurrent(key))
    run.fail('history', `MIGRATE does not find ${key}`);
  lists.push({ key, elements, hasMoved: value === 'OK' });
}

export const migrate: Feature = {
  name: 'migrate',
  chance: 0.2,
  fits: (draft) => keepsLastingKeys(draft) && isAboveFirstLevel(draft),
  async run(run, random) {
    const target = run.addNode({ ...CERTIFICATES, maxmemory: '0' }, 0);
    run.state(newMigrations).target = target;
    target.isForeign = true;
    target.boot();
    await insist(run, target, 'RAFT.CLUSTER', 'INIT');
    const connections = [0, 1].map(() => new Connection(run, random, { needsNode: true }));
    let count = 0;
    await repeat(run, random, 200, () =>
      migrateOne(
        run,
        random,
        connections,
        `${run.keys.prefix(pick(random, TAGS))}migrant${count++}`,
      ),
    );
  },
  async check(run) {
    const { target, lists } = run.state(newMigrations);
    for (const { key, elements, hasMoved } of lists.filter(({ key }) => run.keys.isCurrent(key))) {
      const read = ['LRANGE', key, '0', '-1'];
      const here = (await finalRead(run, read)).value as string[];
      const there = (await run.ask(target, ...read)).value as string[];
      const kept = here.length > 0 ? here : there;
      if (hasMoved) run.count('keys migrated');
      if ((hasMoved && here.length > 0) || !elements.every((one) => kept.includes(one)))
        run.fail(
          'history',
          `${key} got [${elements}] and has ${hasMoved ? '' : 'perhaps '}migrated; the source has [${here}], the target [${there}]`,
        );
    }
  },
};
