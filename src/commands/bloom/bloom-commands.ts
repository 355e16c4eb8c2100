import type { Command } from '../command.ts';

export const bloomCommands: readonly Command[] = [];
