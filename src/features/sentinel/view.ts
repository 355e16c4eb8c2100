import type { ClusterFacts, LocalSubscriptions } from '../../commands/local.ts';
import type { Admin } from '../../server/local/admin.ts';
import { LocalView, type ViewHost } from '../../server/local/view.ts';
import { announced } from '../../server/policy/announcements.ts';

/** What INFO shows here of the node itself. */
const SECTIONS: readonly string[] = ['server', 'clients', 'cpu', 'stats'];
const WHOLE: readonly string[] = ['default', 'all', 'everything'];

interface KnownToSentinel {
  readonly answersStrangers: boolean;
  readonly names: readonly string[];
  readonly subscriptions: LocalSubscriptions;
}

/** This node as clients of its Sentinel port see it: they subscribe to other messages. */
export class SentinelView extends LocalView {
  readonly #server: ViewHost;
  readonly #sentinel: KnownToSentinel;

  constructor(server: ViewHost, admin: Admin, sentinel: KnownToSentinel) {
    super(server, admin);
    this.#server = server;
    this.#sentinel = sentinel;
  }

  override get mode(): 'sentinel' {
    return 'sentinel';
  }

  override get answersStrangers(): boolean {
    return this.#sentinel.answersStrangers;
  }

  override get subscriptions(): LocalSubscriptions {
    return this.#sentinel.subscriptions;
  }

  override cluster(isSecure: boolean): ClusterFacts {
    const facts = super.cluster(isSecure);
    return { ...facts, nodes: facts.nodes.map((node) => announced(this.#server, node)) };
  }

  override info(sections: readonly string[]): string {
    const isWhole = sections.length === 0 || sections.some((each) => WHOLE.includes(each));
    const ofNode = isWhole ? SECTIONS : sections.filter((each) => SECTIONS.includes(each));
    const texts = ofNode.length === 0 ? [] : [super.info(ofNode)];
    if (isWhole || sections.includes('sentinel')) texts.push(this.#masters());
    return texts.join('\r\n').replace(/redis_mode:\w+/, 'redis_mode:sentinel');
  }

  #masters(): string {
    const { nodes, leaderKnown } = this.cluster(false);
    const names = nodes.length === 0 ? [] : this.#sentinel.names;
    const master = nodes.find((each) => each.leader) ?? nodes[0];
    const facts = [
      `status=${leaderKnown ? 'ok' : 'odown'}`,
      `address=${master?.host}:${master?.port}`,
      `slaves=${nodes.length - 1}`,
      `sentinels=${nodes.filter((each) => each.sentinelPort > 0).length}`,
    ];
    const lines = names.map((name, i) => `master${i}:name=${name},${facts.join(',')}`);
    const all = ['# Sentinel', `sentinel_masters:${names.length}`, 'sentinel_tilt:0', ...lines];
    return all.map((line) => `${line}\r\n`).join('');
  }
}
