import { spawnSync } from 'node:child_process';
import { inCheckout } from '../checkout.ts';

/** Where `.ci/run` installs it. */
const IN_CHECKOUT = inCheckout('.redis8/bin/redis-server');

/** The first release that has every option that the tests compare, such as AGGREGATE COUNT. */
const OLDEST = { major: 8, minor: 8 };
const WANTED = `Redis ${OLDEST.major}.${OLDEST.minor} or newer`;
const MISSING = `${WANTED} is not installed: set REDIS8_SERVER, or see CONTRIBUTING.md`;

let found: string | null | undefined;

/** For `t.test`'s `skip`: the reason, or false if Redis 8 is installed. */
export function skipWithoutRedis8(): string | false {
  return find() === null ? MISSING : false;
}

/** The program of Redis 8, for `RedisServer.start`. */
export function redis8(): string {
  const program = find();
  if (program === null) throw new Error(MISSING);
  return program;
}

function find(): string | null {
  if (found !== undefined) return found;
  const named = process.env['REDIS8_SERVER'];
  if (named && !isNewEnough(named)) throw new Error(`REDIS8_SERVER=${named} is not ${WANTED}`);
  found = named || ([IN_CHECKOUT, 'redis-server'].find(isNewEnough) ?? null);
  return found;
}

function isNewEnough(program: string): boolean {
  const { status, stdout } = spawnSync(program, ['--version'], { encoding: 'latin1' });
  const version = status === 0 ? /^Redis server v=(\d+)\.(\d+)/.exec(stdout) : null;
  if (version === null) return false;
  return (Number(version[1]) - OLDEST.major || Number(version[2]) - OLDEST.minor) >= 0;
}
