import type { Config } from './config.ts';
import { PARAMETERS } from './parameters.ts';

/** Log lines about settings that only tune Redis. */
export function launchNotices(config: Config): string[] {
  return PARAMETERS.filter(
    (parameter) => parameter.ignored !== undefined && config.differs(parameter),
  ).map(({ name, ignored }) => `${name} has no effect: ${ignored}`);
}

/** Log lines about settings that are unsupported or risky. */
export function launchWarnings(config: Config): string[] {
  const { settings } = config;
  const warnings = PARAMETERS.flatMap(({ name }) => config.warningAbout(name) ?? []);
  if (settings.raftElectionTimeout < 2 * settings.raftRequestTimeout) {
    warnings.push(
      'raft.election-timeout is less than twice raft.request-timeout: one late heartbeat starts an election',
    );
  }
  if (!settings.raftLogFsync) {
    warnings.push('raft.log-fsync is off: a power cut can lose acknowledged writes');
  }
  const wantsPersistence = settings.save !== '' || config.get(['appendonly'])[0]?.[1] === 'yes';
  if (wantsPersistence && settings.raftLogFilename === '') {
    warnings.push('save and appendonly have no effect: set raft.log-filename to persist data');
  }
  if (settings.supervised === 'upstart') {
    warnings.push(
      "supervised upstart has no effect: remove 'expect stop' from the job, or use systemd",
    );
  }
  return warnings;
}
