/** The seams through which features extend a server. The server imports no feature: it is given a list. */

import type { Settings } from '../config/settings.ts';
import type { DataPort } from './data-port.ts';
import type { ElectionHold } from './dispatch/election-hold.ts';
import type { Interceptor } from './dispatch/interceptor.ts';
import type { WriteBackpressure } from './dispatch/write-backpressure.ts';
import type { FeaturePort, Listeners } from './listeners.ts';
import type { SectionFields } from './local/info-sections.ts';
import type { ViewHost } from './local/view.ts';
import type { ServerEvents } from './node/events.ts';
import type { PeerDoor } from './node/peer-door.ts';
import type { Services } from './node/services/services.ts';
import type { GroupRouting } from './proxy/client.ts';
import type { ProxyLinks } from './proxy/links.ts';
import type { Sessions } from './sessions.ts';
import type { StandalonePort } from './standalone/standalone-port.ts';

/** The parts of a server that features may use. It is a plain record, so a feature can add its own parts. */
export interface Core extends ViewHost {
  /** The same as `events`, but these listeners are called before reads and waiting commands go on. */
  readonly earlyEvents: ServerEvents;
  readonly interceptors: readonly Interceptor[];
  readonly held: ElectionHold;
  readonly proxyLinks: ProxyLinks;
  readonly peerDoor: PeerDoor;
  readonly backpressure: WriteBackpressure;
  readonly sessions: Sessions;
  readonly listeners: Listeners;
  readonly dataPort: DataPort;
  readonly standalone: StandalonePort;
}

/** What one feature adds. To hear what happens to the server, it also listens to `Core.events`. */
export interface Feature {
  readonly interceptor?: Interceptor;
  readonly routing?: GroupRouting;
  /** Further sections of INFO, by name. `INFO x` shows all whose names begin with `x_`. */
  readonly info?: SectionFields;
  /** A further port that speaks RESP. */
  readonly port?: FeaturePort;
  /** Opens what else it listens on, before the node reads its files. `ready` gets why it cannot, or null. */
  open?(ready: (error: Error | null) => void): void;
  /** Returns why these settings cannot be used, or null. It is asked at the start and by CONFIG SET. */
  settingsProblem?(settings: Settings): string | null;
  readonly services?: Services;
}
