import { admin } from '../admin.ts';
import { anyNode } from '../faults/targets.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { pick } from '../random.ts';
import { levelOf } from '../settings.ts';

/** Milliseconds that something must have been wrong for status to know. */
const NOTICE = 2000;

/** Settings that may change at any time, and differ between nodes. */
const CHANGES: Readonly<Record<string, readonly string[]>> = {
  'raft.follower-reads': ['yes', 'no'],
  'raft.quorum-reads': ['yes', 'lease'],
  'raft.append-req-max-count': ['1', '4'],
  'raft.log-max-cache-size': ['2000', '64mb'],
  'raft.snapshot-req-max-count': ['1', '32'],
  'raft.shardgroup-update-interval': ['500', '5000'],
  'stream-node-max-entries': ['100', '3'],
  'search-max-search-results': ['1000000', '-1'],
  'notify-keyspace-events': ['', 'KEA'],
  'slowlog-log-slower-than': ['0', '10000'],
};

export const configSet: Feature = {
  name: 'config-set',
  chance: 0.3,
  async run(run, random) {
    const node = anyNode(run, random);
    const [name, values] = pick(random, Object.entries(CHANGES));
    // The model of a client knows only the default.
    if (
      name.startsWith('stream') &&
      run.scenario.clients.some((use) => use.name.endsWith('modelled'))
    )
      return false;
    if (node === undefined) return false;
    const { error, kind } = await run.ask(node, 'CONFIG', 'SET', name, pick(random, values));
    if (kind === 'done' && error !== '') run.fail('error', `${error}, for CONFIG SET ${name}`);
    return error === '';
  },
};

/** The end of an upgrade: one node after the other allows the newest feature level. */
export const raiseLevel: Feature = {
  name: 'raise-level',
  chance: 0.8,
  fits: (draft) => Number.isFinite(levelOf(draft)),
  async run(run, random) {
    for (const node of run.fleet.nodes) {
      node.settings['raft.max-feature-level'] = '0';
      await run.ask(node, 'CONFIG', 'SET', 'raft.max-feature-level', '0');
      await run.hold(random.below(300));
    }
    const hasRisen = ({ replica }: Node): boolean =>
      replica?.keyspace.level > levelOf(run.scenario);
    return run.tasks.until(() => run.fleet.nodes.some(hasRisen), NOTICE, 100);
  },
};

export const snapshot: Feature = {
  name: 'snapshot',
  chance: 0.4,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    const { error } = await run.ask(
      node,
      ...pick(random, [['RAFT.DEBUG', 'COMPACT'], ['BGSAVE'], ['SAVE']]),
    );
    return error === '';
  },
};

/** Status calls a cluster healthy only if it is, and names refused writes and differing settings. */
export const status: Feature = {
  name: 'status',
  chance: 0.5,
  async run(run, random) {
    const node = anyNode(run, random);
    if (node === undefined) return false;
    const ran = await admin(run, ['cluster', 'status', node.at]);
    if (ran.status !== 0) return;
    run.observer.look();
    for (const [ailment, since] of run.observer.ailments) {
      if (since < ran.start - NOTICE)
        run.fail('status', `${node.name} reports no problem, but ${ailment}:\n${ran.text}`);
    }
    for (const [symptom, since] of run.observer.symptoms) {
      if (since < ran.start - NOTICE && !ran.text.includes(symptom))
        run.fail('status', `${node.name} does not say "${symptom}":\n${ran.text}`);
    }
  },
};
