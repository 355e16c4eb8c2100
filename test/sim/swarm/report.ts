/**
 * At most this share of the commands may be excused, and at least this share of a fault's steps must take
 * effect.
 */
const MAX_EXCUSED = 0.25;
const MIN_EFFECTIVE = 0.5;
/** Fewer runs, or fewer steps of a fault, say too little about these shares. */
const ENOUGH_RUNS = 25;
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
  weaknesses(faults: readonly string[]): string[] {
    const { steps, effective, excusedShare } = this;
    const found = faults
      .filter(
        (name) => steps[name] >= ENOUGH_STEPS && effective[name] < MIN_EFFECTIVE * steps[name],
      )
      .map((name) => `only ${effective[name]} of ${steps[name]} steps of ${name} took effect`);
    if (this.runs >= ENOUGH_RUNS && excusedShare > MAX_EXCUSED)
      found.push(
        `${percent(excusedShare)} of the commands were excused, and the limit is ${percent(MAX_EXCUSED)}`,
      );
    return found;
  }
}
