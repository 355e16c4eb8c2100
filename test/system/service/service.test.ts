/** A node as a system service. `logger` and `systemd-notify` are stand-ins, alone on the PATH. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { launchFor } from '../../support/launch.ts';
import { freePort, SERVER, temporaryFolder } from '../../support/real-cluster.ts';

t.setTimeout(120_000);

function directory(t: Test): string {
  const dir = temporaryFolder('service');
  t.teardown(() => rmSync(dir, { recursive: true, force: true, maxRetries: 5 }));
  return dir;
}

function read(file: string): string {
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

async function shows(t: Test, file: string, pattern: RegExp): Promise<void> {
  for (let i = 0; i < 600 && !pattern.test(read(file)); i++) await sleep(50);
  t.match(read(file), pattern);
}

async function talk(path: string, ...commands: string[]): Promise<string> {
  const socket = connect(path);
  socket.write(`${commands.join('\r\n')}\r\nQUIT\r\n`);
  return (await socket.toArray()).join('');
}

t.test('a daemon serves its Unix socket, and warns at loglevel warning', async (t) => {
  const dir = directory(t);
  writeFileSync(`${dir}/appendonly.aof`, 'REDIS');
  const input = [
    `port ${await freePort()}`,
    `dir ${dir}`,
    `pidfile ${dir}/pid`,
    `logfile ${dir}/log`,
    'daemonize yes',
    'unixsocket s',
    'unixsocketperm 770',
    'loglevel warning',
    'raft.init yes',
    'raft.response-timeout 5',
    'syslog-enabled yes',
  ].join('\n');
  const options = { input, encoding: 'utf8', env: { PATH: dir } } as const;
  const first = spawnSync(process.execPath, [SERVER, '-'], options);
  const pid = Number(readFileSync(`${dir}/pid`, 'utf8'));
  try {
    t.equal(first.status, 0);
    t.match(first.stderr, /NOT loaded: appendonly.aof/);
    t.equal(statSync(`${dir}/s`).mode & 0o777, 0o770);
    const second = spawnSync(process.execPath, [SERVER, '-'], options);
    t.equal(second.status, 1);
    t.match(second.stderr, /another server is running/);
    t.equal(
      await talk(`${dir}/s`, 'INCR n', 'CONFIG SET oom-score-adj yes'),
      ':1\r\n+OK\r\n+OK\r\n',
    );
    t.match(await talk(`${dir}/s`, 'CLIENT INFO'), new RegExp(` addr=${dir}/s:0 .* flags=U `));
    t.match(await talk(`${dir}/s`, 'CONFIG SET appendonly banana'), /^-ERR .*'yes' or 'no'/);
    await shows(
      t,
      `${dir}/log`,
      /# raft.response-timeout 5 has no effect.*# oom-score-adj yes has no effect/s,
    );
    await shows(t, `${dir}/log`, /needs a working 'logger' program/);
  } finally {
    process.kill(pid, 'SIGTERM');
  }
  await shows(t, `${dir}/pid`, /^$/);
  t.notOk(existsSync(`${dir}/s`));
});

t.test('under systemd a node stays in the foreground, notifies, and logs to syslog', async (t) => {
  const dir = directory(t);
  const mode = { mode: 0o755 };
  writeFileSync(`${dir}/systemd-notify`, '#!/bin/sh\necho "$*" >> notified\n', mode);
  writeFileSync(
    `${dir}/logger`,
    '#!/bin/sh\nwhile read -r l; do echo "$* $l" >> syslog; done\n',
    mode,
  );
  const args = [
    'port 0',
    'unixsocket s',
    'raft.init yes',
    'daemonize yes',
    'supervised auto',
    'syslog-enabled yes',
    'syslog-ident db',
    'syslog-facility local3',
  ].map((line) => `--${line}`);
  const env = { PATH: dir, NOTIFY_SOCKET: `${dir}/notify` };
  // The second start finds the socket of the first.
  for (const [i, signal] of (['SIGKILL', 'SIGTERM'] as const).entries()) {
    writeFileSync(`${dir}/notified`, '');
    const child = launchFor(t, [process.execPath, SERVER, ...args], { cwd: dir, env });
    await shows(t, `${dir}/notified`, /^READY=1/);
    t.equal(await talk(`${dir}/s`, 'INCR n', 'SAVE'), `:${i + 1}\r\n+OK\r\n+OK\r\n`);
    await shows(
      t,
      `${dir}/syslog`,
      new RegExp(`-t db\\[${child.pid}\\] -p local3.notice Ready to accept`),
    );
    await child.stop(signal);
  }
  await shows(t, `${dir}/notified`, /STOPPING=1/);
  await shows(t, `${dir}/syslog`, /local3.warning Received SIGTERM/);
});
