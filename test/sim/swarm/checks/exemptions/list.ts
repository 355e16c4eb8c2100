/** All the reasons for which a command may fail or be late. The first that applies is counted. */
import { CHOICES } from './choices.ts';
import { OF_CLIENTS, OF_OPERATORS } from './clients.ts';
import type { Exemption } from './exemption.ts';
import { AT_LIMITS } from './limits.ts';
import { OUTAGES } from './outages.ts';

export const EXEMPTIONS: readonly Exemption[] = [
  ...OF_OPERATORS,
  ...OUTAGES,
  ...CHOICES,
  ...AT_LIMITS,
  ...OF_CLIENTS,
];
