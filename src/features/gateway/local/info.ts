import { fanOut } from '../../../client/fan-out.ts';
import type { LocalCommand } from '../../../commands/command.ts';
import { isError, type Reply, VerbatimReply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import type { Core } from '../../../server/feature.ts';
import { infoText } from '../../../server/local/info.ts';
import { keyspace } from '../../../server/local/info-sections.ts';
import type { Session } from '../../../server/session/session.ts';
import { standaloneSections, sumOfDatabases } from '../../../server/standalone/info.ts';
import type { DatabaseStatus } from '../../../status/types.ts';
import type { Done } from '../../sharding/host.ts';
import type { ClusterMap } from '../cluster-map.ts';
import type { Relay } from './relay.ts';

/** The sections about connections and commands, which are the gateway's own. The others are the cluster's. */
const OWN_SECTIONS = /^(Server|Clients|CPU|Commandstats|Errorstats|Latencystats|Cluster|gateway)$/;
/** The same for the fields of `Stats`. */
const OWN_STATS =
  /^(total_(connections_received|commands_processed|net_.*|error_replies)|instantaneous_.*|rejected_connections|acl_access_denied_.*|client_.*_disconnections|tracking_total_prefixes):/;

interface Parts {
  readonly map: ClusterMap;
  readonly relay: Relay;
  isLinked(group: string): boolean;
}

/**
 * INFO on a gateway. Client libraries send it whenever they connect, and a node answers it without a leader.
 * So a group that is down or slow is described as it was last seen.
 */
export class GatewayInfo {
  readonly #host: Core;
  readonly #parts: Parts;
  /** By title: the home's last answer. */
  readonly #sections: Map<string, string> = new Map();
  readonly #sizes: Map<string, DatabaseStatus[]> = new Map();

  constructor(host: Core, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
  }

  run(session: Session, command: LocalCommand, words: readonly string[], done: Done): void {
    const { map, relay, isLinked } = this.#parts;
    const names = words.slice(1);
    const titles = [...this.#own(names).keys()];
    const ofCluster = titles.filter((title) => !OWN_SECTIONS.test(title));
    let told: readonly string[] = [];
    const answer = (): void => done(new VerbatimReply('txt', this.#text(names, told)));
    // A feature that a gateway lacks may have sections of these names.
    if (ofCluster.length === 0 && titles.length >= names.length) {
      answer();
      return;
    }
    const askHome = (ended: () => void): void =>
      relay.forClient(session, command, words, (reply) => {
        told = this.#keepSections(reply);
        ended();
      });
    const isKnown = ofCluster.every((title) => this.#sections.has(title));
    const groups =
      map.view !== null && titles.includes('Keyspace') ? map.groups.filter(isLinked) : [];
    const questions = [
      ...(isLinked(map.home) || !isKnown ? [askHome] : []),
      ...groups.map((group) => (ended: () => void) => this.#askSizes(group, ended)),
    ];
    fanOut(
      questions,
      (ask, ended: (result: null) => void) => this.#within(ask, () => ended(null)),
      answer,
    );
  }

  /** Calls `done` when the question has ended, or after an election timeout. */
  #within(ask: (ended: () => void) => void, done: () => void): void {
    const { world, settings } = this.#host;
    let isOpen = true;
    const end = (): void => {
      timer.cancel();
      if (isOpen) done();
      isOpen = false;
    };
    const timer = world.timers.after(settings.raftElectionTimeout, end);
    ask(end);
  }

  #keepSections(reply: Reply): string[] {
    const sections = sectionsIn(
      reply instanceof VerbatimReply ? textIn(reply.text) : textIn(reply),
    );
    for (const [title, text] of sections) this.#sections.set(title, text);
    return [...sections.keys()];
  }

  #askSizes(group: string, ended: () => void): void {
    this.#parts.relay.request(group, ['SIZES'], null, (reply) => {
      const rows = listIn(reply).map((row) => listIn(row).map(Number));
      const sizes = rows.map(([index = 0, keys = 0, expiring = 0]) => ({ index, keys, expiring }));
      if (!isError(reply)) this.#sizes.set(group, sizes);
      ended();
    });
  }

  #own(names: readonly string[]): Map<string, string> {
    const sizes = sumOfDatabases(
      this.#parts.map.groups.flatMap((group) => this.#sizes.get(group) ?? []),
    );
    const sections = { ...standaloneSections(null), keyspace: () => keyspace(this.#host, sizes) };
    return sectionsIn(infoText(this.#host, names, sections));
  }

  #text(names: readonly string[], told: readonly string[]): string {
    const own = this.#own(names);
    const textOf = (title: string): string => {
      const [mine, theirs] = [own.get(title), this.#sections.get(title)];
      const isSummed = title === 'Keyspace' && this.#parts.map.view !== null;
      if (theirs === undefined || OWN_SECTIONS.test(title) || isSummed) return mine ?? '';
      return title === 'Stats' ? withOwnStats(theirs, mine ?? '') : theirs;
    };
    return [...new Set([...own.keys(), ...told])].map(textOf).join('\r\n');
  }
}

/** Returns the sections of an INFO text by their titles. Each begins with its title line. */
function sectionsIn(text: string): Map<string, string> {
  const sections = text.split(/\r\n(?=# )/).filter((section) => section.startsWith('# '));
  return new Map(sections.map((section) => [section.slice(2, section.indexOf('\r')), section]));
}

function withOwnStats(theirs: string, mine: string): string {
  const own = mine.split('\r\n').filter((line) => OWN_STATS.test(line));
  const chosen = (line: string): string =>
    own.find((each) => each.startsWith(line.slice(0, line.indexOf(':') + 1) || '#')) ?? line;
  return theirs.split('\r\n').map(chosen).join('\r\n');
}
