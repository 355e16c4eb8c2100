import type { NodeId } from '../base/ids.ts';
import { FRAME_CLOCK, frameHead } from './links/frame.ts';
import type { PeerLink } from './links/peer-link.ts';
import type { Peers } from './links/peers.ts';
import { type LogClock, MAX_SKEW, packClockReport, unpackClockReport } from './log-clock.ts';

/** Milliseconds between this node's clock reports to the others. */
const INTERVAL = 5000;
/** The same for a leader whose log time has changed its rate by more than `CHANGE`. */
const CHANGE_INTERVAL = 500;
const CHANGE = 0.001;

/** Exchanges clock reports between nodes, and warns the operator when clocks differ. */
export class ClockTalk {
  readonly #clock: LogClock;
  readonly #peers: Peers;
  readonly #warn: (text: string) => void;
  #toldAt = Number.NEGATIVE_INFINITY;
  #toldRate = 1;
  #isSkewed = false;
  #isAway = false;

  constructor(clock: LogClock, peers: Peers, warn: (text: string) => void) {
    this.#clock = clock;
    this.#peers = peers;
    this.#warn = warn;
  }

  /**
   * Sent first on every link: a node that has just started must know the log's time before it can
   * lead.
   */
  tell(link: PeerLink): void {
    link.send([frameHead(FRAME_CLOCK, packClockReport(this.#clock.report()), 0)]);
    link.flush();
  }

  /** False if the frame is malformed. */
  heard(from: NodeId, isLeader: boolean, header: Buffer, isMember = true): boolean {
    const report = unpackClockReport(header);
    if (report === null) return false;
    if (isMember) this.#clock.heard(from, isLeader, report);
    else this.#clock.heardNonMember(from, isLeader, report);
    return true;
  }

  /** Called every turn. */
  turn(now: number, isLeader: boolean): void {
    const { rate } = this.#clock;
    const hasChanged = isLeader && Math.abs(rate - this.#toldRate) > CHANGE;
    // The followers' time has run on. One that took over now would shorten every new time to live.
    const isUrgent = isLeader && this.#clock.mayHaveStopped();
    if (!isUrgent && now < this.#toldAt + (hasChanged ? CHANGE_INTERVAL : INTERVAL)) return;
    this.#toldAt = now;
    this.tellAll();
    this.#compare(isLeader);
  }

  /** Also when this node begins to lead: its time may be behind, if the last report came late. */
  tellAll(): void {
    this.#toldRate = this.#clock.rate;
    for (const link of this.#peers.all()) if (link.connected) this.tell(link);
  }

  #compare(isLeader: boolean): void {
    const { skew, lead } = this.#clock;
    if (Math.abs(skew) > MAX_SKEW !== this.#isSkewed) {
      this.#isSkewed = !this.#isSkewed;
      this.#warn(
        this.#isSkewed
          ? `Clock skew: this machine is ${seconds(skew)} the other nodes. Check its time service (NTP)`
          : 'Clock skew resolved',
      );
    }
    const isAway = isLeader && Math.abs(lead) > MAX_SKEW;
    if (isAway === this.#isAway) return;
    this.#isAway = isAway;
    if (!isAway) return;
    this.#warn(
      `Log time is ${seconds(lead)} the node clocks and converges at up to 1 %. EXPIREAT times ` +
        'are off by that much; TTLs are unaffected',
    );
  }
}

function seconds(milliseconds: number): string {
  const size = (Math.abs(milliseconds) / 1000).toFixed(1);
  return `${size} s ${milliseconds > 0 ? 'ahead of' : 'behind'}`;
}
