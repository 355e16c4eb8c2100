import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type LocalOptions, UserError } from './local-options.ts';

/**
 * A cluster's members know each other by address, so the data can only be used again with its
 * original ports. They are in `cluster.json` beside the nodes' folders.
 */
export function claimFolder({ folder, port, nodes, groups, tls }: LocalOptions): void {
  const file = stateFile(folder);
  if (existsSync(file)) {
    const before = readState(file);
    if (before.port !== port) {
      throw new UserError(
        `The cluster in ${folder} has its first node on port ${before.port}: ` +
          `start it with --port ${before.port} (make: PORT=${before.port}), or another one with --dir ` +
          '(make: DIR=)',
      );
    }
    if (before.groups > groups) {
      throw new UserError(
        `The cluster in ${folder} has ${before.groups} groups: start it with --groups ${before.groups} ` +
          `(make: GROUPS=${before.groups})`,
      );
    }
    if (before.nodes > nodes) {
      throw new UserError(
        `The cluster in ${folder} has ${before.nodes} nodes: start it with --nodes ${before.nodes} ` +
          `(make: NODES=${before.nodes})`,
      );
    }
  } else if (existsSync(folder) && readdirSync(folder).length > 0) {
    throw new UserError(
      `${folder} is not empty and holds no cluster: choose another --dir (make: DIR=)`,
    );
  }
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, `${JSON.stringify({ port, nodes, tls, ...(groups > 1 && { groups }) })}\n`);
}

export function stateFile(folder: string): string {
  return path.join(folder, 'cluster.json');
}

export function readState(file: string): Pick<LocalOptions, 'port' | 'nodes' | 'groups' | 'tls'> {
  let value: unknown;
  try {
    value = JSON.parse(readFileSync(file, 'utf8'));
  } catch (error) {
    throw new UserError(`${file} cannot be read; remove its folder to start afresh`, {
      cause: error,
    });
  }
  if (typeof value === 'object' && value !== null && 'port' in value && 'nodes' in value) {
    const { port, nodes } = value;
    const isEncrypted = 'tls' in value && value.tls === true;
    const groups = 'groups' in value ? value.groups : 1;
    if (typeof port === 'number' && typeof nodes === 'number' && typeof groups === 'number') {
      return { port, nodes, groups, tls: isEncrypted };
    }
  }
  throw new UserError(`${file} makes no sense; remove its folder to start afresh`);
}
