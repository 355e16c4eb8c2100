import { percentile } from '../../bench/kit/statistics.ts';

/** How a resource is judged. Its level may rise by a tenth, or by `slack` if that is more. */
const RULES = {
  memory: { unit: 'MB', share: 0.5, slack: 16 },
  descriptors: { unit: 'open', share: 0.5, slack: 10 },
  // The log fills and is compacted over and over, so its level is near its peaks.
  disk: { unit: 'MB', share: 0.9, slack: 32 },
} as const;
const TOLERATED_GROWTH = 0.1;
const MIN_SAMPLES = 30;

export type Resource = keyof typeof RULES;

/**
 * Whether evenly spaced samples level off. The first third is warm-up, and the level of the last third is
 * compared with that of the second. A level is a percentile, so a fault's brief peak does not count.
 */
export function judgeLevel(
  resource: Resource,
  samples: readonly number[],
): { readonly isLevel: boolean; readonly text: string } {
  if (samples.length < MIN_SAMPLES)
    return { isLevel: false, text: `${resource} has only ${samples.length} samples` };
  const { unit, share, slack } = RULES[resource];
  const third = Math.floor(samples.length / 3);
  const [before, after] = [samples.slice(-2 * third, -third), samples.slice(-third)].map((part) =>
    Math.round(
      percentile(
        part.sort((a, b) => a - b),
        share,
      ),
    ),
  );
  const isLevel = after - before <= Math.max(slack, TOLERATED_GROWTH * before);
  return {
    isLevel,
    text: `${resource} ${isLevel ? 'levels off' : 'grows'}: ${before}, then ${after} ${unit}`,
  };
}
