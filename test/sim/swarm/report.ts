/**
 * The most that may be excused, from so many runs on. One run's share has a standard deviation of about
 * 15 points, so that of 25 runs is uncertain by 3 points, and that of 1000 runs by half a point.
 */
const MAX_EXCUSED = [
  { runs: 1000, share: 0.15 },
  { runs: 25, share: 0.25 },
] as const;
/** At least this share of the steps of an action or a fault must take effect. */
const MIN_EFFECTIVE = 0.5;
/** Fewer steps say too little about it. */
const ENOUGH_STEPS = 30;

type Counts = Record<string, number>;

function increase(counts: Counts, name: string, more = 1): void {
  counts[name] = (counts[name] ?? 0) + more;
}

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

function listed(counts: Counts, shown: (count: number, name: string) => string): string {
  const names = Object.keys(counts).sort();
  return names.map((name) => `${name} ${shown(counts[name], name)}`).join(', ') || 'none';
}

/**
 * Shows whether runs could have failed: how many commands had an excuse, and how many steps did something.
 */
export class Report {
  runs = 0;
  commands = 0;
  /** By exemption: the commands that it covered, and the errors that needed it. */
  readonly excused: Counts = {};
  readonly failures: Counts = {};
  /** By feature. */
  readonly steps: Counts = {};
  readonly effective: Counts = {};

  command(exemption: string | undefined): void {
    this.commands++;
    if (exemption !== undefined) increase(this.excused, exemption);
  }

  failure(exemption: string): void {
    increase(this.failures, exemption);
  }

  step(feature: string, hasEffect: boolean): void {
    increase(this.steps, feature);
    increase(this.effective, feature, hasEffect ? 1 : 0);
  }

  /** Adds the report of one run. */
  add(run: Report): void {
    this.runs++;
    this.commands += run.commands;
    for (const kind of ['excused', 'failures', 'steps', 'effective'] as const)
      for (const [name, count] of Object.entries(run[kind])) increase(this[kind], name, count);
  }

  get excusedShare(): number {
    return (
      Object.values(this.excused).reduce((sum, count) => sum + count, 0) / (this.commands || 1)
    );
  }

  get text(): string {
    const shares = listed(this.excused, (count) => percent(count / this.commands));
    return [
      `Excused: ${percent(this.excusedShare)} of ${this.commands} commands (${shares})`,
      `Errors by exemption: ${listed(this.failures, String)}`,
      `Effective steps: ${listed(this.steps, (count, name) => `${this.effective[name]}/${count}`)}`,
    ].join('\n');
  }

  /** The ways in which the runs were too weak to trust. */
  weaknesses(): string[] {
    const { steps, effective, excusedShare } = this;
    const found = Object.keys(steps)
      .sort()
      .filter(
        (name) => steps[name] >= ENOUGH_STEPS && effective[name] < MIN_EFFECTIVE * steps[name],
      )
      .map((name) => `only ${effective[name]} of ${steps[name]} steps of ${name} took effect`);
    const most = MAX_EXCUSED.find(({ runs }) => this.runs >= runs)?.share ?? 1;
    if (excusedShare > most)
      found.push(
        `${percent(excusedShare)} of the commands were excused, and the limit is ${percent(most)}`,
      );
    return found;
  }
}
