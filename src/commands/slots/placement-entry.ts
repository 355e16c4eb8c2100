import type { DataCommand } from '../command.ts';

export const placementCommands: readonly DataCommand[] = [];
