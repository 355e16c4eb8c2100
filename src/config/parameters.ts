import type { Parameter } from './parameter.ts';
import { LDAP_PARAMETERS } from './parameters-ldap.ts';
import { RAFT_PARAMETERS } from './parameters-raft.ts';
import { REPLICATION_PARAMETERS } from './parameters-replication.ts';
import { SERVER_PARAMETERS } from './parameters-server.ts';
import { SERVICE_PARAMETERS } from './parameters-service.ts';
import { TEST_HOOK_PARAMETERS } from './parameters-test-hooks.ts';
import { TLS_PARAMETERS } from './parameters-tls.ts';
import { CURSOR_PARAMETERS } from './redis/cursors.ts';
import { QUERY_PARAMETERS, SEARCH_PARAMETERS } from './redis/search.ts';
import { SLOW_LOG_PARAMETERS } from './redis/slow-log.ts';
import { TUNING_PARAMETERS } from './redis/tuning.ts';
import { UNSUPPORTED_PARAMETERS } from './redis/unsupported.ts';
import type { Settings } from './settings.ts';

/** The parameters that have an effect, by their field of {@link Settings}. */
export const PARAMETERS_BY_SETTING: Readonly<Record<keyof Settings, Parameter>> = {
  ...RAFT_PARAMETERS,
  ...TEST_HOOK_PARAMETERS,
  ...SERVER_PARAMETERS,
  ...SERVICE_PARAMETERS,
  ...REPLICATION_PARAMETERS,
  ...TLS_PARAMETERS,
  ...LDAP_PARAMETERS,
  ...SLOW_LOG_PARAMETERS,
  ...CURSOR_PARAMETERS,
  ...QUERY_PARAMETERS,
};

/** All parameters, in the order in which CONFIG GET, --help and the docs show them. */
export const PARAMETERS: readonly Parameter[] = [
  ...Object.values(PARAMETERS_BY_SETTING),
  ...UNSUPPORTED_PARAMETERS,
  ...TUNING_PARAMETERS,
  ...SEARCH_PARAMETERS,
];

const byName: ReadonlyMap<string, Parameter> = new Map(
  PARAMETERS.flatMap((p) => namesOf(p).map((name): [string, Parameter] => [name, p])),
);

const byLegacyName: ReadonlyMap<string, Parameter> = new Map(
  PARAMETERS.flatMap((p) => (p.legacy ?? []).map((name): [string, Parameter] => [name, p])),
);

export function namesOf({ name, alias }: Parameter): readonly string[] {
  return alias === undefined ? [name] : [name, alias];
}

/** The parameter with this name, in any case. */
export function findParameter(name: string): Parameter | undefined {
  return byName.get(name.toLowerCase());
}

/** The Raft parameter that has or had this name, in any case, with or without `raft.`. */
export function findLegacyParameter(name: string): Parameter | undefined {
  const bare = bareName(name.toLowerCase());
  return byLegacyName.get(bare) ?? byName.get(`raft.${bare}`);
}

export function bareName(name: string): string {
  return name.startsWith('raft.') ? name.slice('raft.'.length) : name;
}

/** Whether the value after this name must not be shown in logs, SLOWLOG or MONITOR. */
export function isSensitive(name: string): boolean {
  return (findParameter(name) ?? findLegacyParameter(name))?.sensitive === true;
}
