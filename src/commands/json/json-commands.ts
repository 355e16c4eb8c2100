import type { Command } from '../command.ts';

export const jsonCommands: readonly Command[] = [];
