/** `balsa-admin follow` prints and archives a server's writes, and `import --until` restores them. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { inCheckout } from '../../checkout.ts';
import { admin, folderOf } from '../../support/admin-fixture.ts';
import { launchFor } from '../../support/launch.ts';
import { eventually, RealCluster } from '../../support/real-cluster.ts';
import { REDIS_7, REWRITTEN, RedisProcess } from './redis-process.ts';

const ADMIN = inCheckout('bin/balsa-admin');
const PATIENCE_MS = 60_000;

interface Line {
  readonly type: string;
  readonly position: string;
  readonly effects?: unknown;
}

class Follower {
  error = '';
  #out = '';
  readonly #process: ChildProcess;

  constructor(t: Test, ...args: string[]) {
    this.#process = launchFor(t, [process.execPath, ADMIN, 'follow', ...args]).process;
    this.#process.stdout?.on('data', (text) => {
      this.#out += text;
    });
    this.#process.stderr?.on('data', (text) => {
      this.error += text;
    });
  }

  lines(count: number): Promise<Line[]> {
    const read = async (): Promise<Line[] | undefined> => {
      const lines = this.#out.split('\n').slice(0, -1);
      return lines.length >= count ? lines.map((line) => JSON.parse(line)) : undefined;
    };
    return eventually(`it prints ${count} lines`, read, PATIENCE_MS);
  }

  async says(text: RegExp): Promise<void> {
    await eventually(
      `it says ${text}`,
      async () => text.test(this.error) || undefined,
      PATIENCE_MS,
    );
  }

  async kill(): Promise<void> {
    const isRunning = this.#process.exitCode === null && this.#process.signalCode === null;
    if (isRunning && this.#process.kill('SIGKILL')) await once(this.#process, 'exit');
  }
}

async function source(t: Test, ...options: string[]): Promise<RedisProcess> {
  const always = ['--repl-diskless-sync-delay', '0', '--enable-debug-command', 'yes'];
  const redis = await RedisProcess.start(REDIS_7, [...always, ...options]);
  t.teardown(() => redis.stop());
  return redis;
}

/** Returns the present second, once it is over. */
async function endOfSecond(): Promise<number> {
  const second = Math.floor(Date.now() / 1000);
  await eventually(
    'the next second',
    async () => Date.now() >= (second + 1) * 1000 + 50 || undefined,
  );
  return second;
}

t.test(
  'it prints effects, resumes behind a line, and reports a gap',
  { skip: REDIS_7.skip },
  async (t) => {
    const redis = await source(t);
    const first = new Follower(t, '--from', `127.0.0.1:1,${redis.address}`);
    await first.lines(1);
    await redis.run([
      ...[
        ['SELECT', '3'],
        ['INCRBYFLOAT', 'f', '1.5'],
        ['PUBLISH', 'c', 'm'],
      ],
      ['EVAL', "redis.call('SET', 'b', '\\255') redis.call('SET', 't', '\\195\\169')", '0'],
    ]);
    const lines = await first.lines(3);
    t.same(
      lines.map(({ type, effects }) => [type, effects]),
      [
        ['start', undefined],
        ['write', [{ db: 3, command: ['SET', 'f', '1.5', 'KEEPTTL'] }]],
        [
          'write',
          [
            { db: 3, command: ['SET', 'b', { base64: '/w==' }] },
            { db: 3, command: ['SET', 't', 'é'] },
          ],
        ],
      ],
    );
    await first.kill();
    const second = new Follower(t, '--from', redis.address, '--after', `${lines[1]?.position}`);
    t.same(await second.lines(1), [lines[2]]);
    await redis.run([
      ['CLIENT', 'KILL', 'TYPE', 'replica'],
      ['DEL', 'f'],
    ]);
    t.same((await second.lines(2))[1]?.effects, [{ db: 3, command: ['DEL', 'f'] }]);
    await redis.run([
      ['DEBUG', 'CHANGE-REPL-ID'],
      ['CLIENT', 'KILL', 'TYPE', 'replica'],
    ]);
    t.equal((await second.lines(3))[2]?.type, 'gap');
    await redis.run([['CONFIG', 'SET', 'requirepass', 'secret']]);
    t.match(await admin(['follow', '--from', redis.address]), {
      status: 1,
      error: /NOAUTH.*--password/,
    });
  },
);

t.test(
  'an archive survives a kill, and restores any second it covers',
  { skip: REDIS_7.skip },
  async (t) => {
    const redis = await source(t);
    const cluster = await RealCluster.start(1);
    t.teardown(() => cluster.stop());
    const node = await cluster.leader();
    const to = ['import', '--to', `127.0.0.1:${node.port}`, '--replace'];
    const folder = path.join(folderOf(t), 'archive');
    const archive = async (...commands: (readonly string[])[]): Promise<void> => {
      await redis.run([...commands, ['WAIT', '1', `${PATIENCE_MS}`]]);
    };
    const follow = async (): Promise<Follower> => {
      const follower = new Follower(t, '--from', redis.address, '--archive', folder);
      await follower.says(/Following/);
      return follower;
    };
    const restored = async (until: number): Promise<unknown> => {
      const { status, error } = await admin([...to, '--until', `${until}`, folder]);
      return status === 0 ? node.call('GET', 'n') : error;
    };
    await redis.run([
      ['SET', 'n', '10'],
      ['SADD', 'set', 'a', 'b', 'c', 'd'],
      ['RPUSH', 'list', 'a', 'b'],
    ]);
    const first = await follow();
    await new Follower(t, '--from', redis.address, '--archive', folder).says(
      /another process archives/,
    );
    await archive(['INCR', 'n'], ...REWRITTEN);
    const early = await endOfSecond();
    await archive(['INCR', 'n']);
    await first.kill();
    const base = path.join(folder, `${readdirSync(folder).sort()[0]}`);
    appendFileSync(
      path.join(base, 'appendonly.aof.1.incr.aof'),
      '*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n*2\r\n$4',
    );
    await redis.run([['INCR', 'n']]);
    const second = await follow();
    await archive(['SELECT', '2'], ['SET', 'other', 'db'], ['SELECT', '0']);
    await second.kill();
    t.equal((await admin([...to, folder])).error, '');
    t.match(await admin(['compare', redis.address, `127.0.0.1:${node.port}`]), { status: 0 });
    t.equal(await restored(early), '11');
    t.match(await restored(early - 100), /begins at .* The cluster is unchanged/);

    await endOfSecond();
    const lost = await endOfSecond();
    await redis.run([
      ['INCR', 'n'],
      ['DEBUG', 'CHANGE-REPL-ID'],
    ]);
    t.match((await follow()).error, /WARNING: a gap/);
    t.match(await restored(lost), /has a gap from/);
    t.same([await restored(early), await restored(lost + 1000)], ['11', '14']);
    const back = await RedisProcess.start(
      REDIS_7,
      ['--appendonly', 'yes', '--appenddirname', path.basename(base)],
      folder,
    );
    t.teardown(() => back.stop());
    t.equal(await back.client.call('GET', 'n'), '13', 'Redis loads a base');
  },
);

t.test('--until takes only a time that is the same everywhere', async (t) => {
  for (const time of [
    '2026-03-01T12:00:00',
    '2026-02-30T12:00:00Z',
    'yesterday',
    '1772366400000',
  ]) {
    const ran = await admin(['import', '--to', '127.0.0.1:1', '--until', time, 'file']);
    t.match(ran, { status: 2, error: /--until takes a time with its zone/ }, time);
  }
});

t.test(
  'Redis counts it for WAIT, but does not fail over to it',
  { skip: REDIS_7.skip },
  async (t) => {
    const redis = await source(t);
    const follower = new Follower(t, '--from', redis.address);
    await follower.lines(1);
    t.equal(
      (
        await redis.run([
          ['SET', 'k', '1'],
          ['WAIT', '1', '0'],
        ])
      )[1],
      '1',
    );
    await redis.run([['SET', 'k', '2'], ['FAILOVER']]);
    const info = await eventually('it has acknowledged the write', async () => {
      const text = (await redis.run([['INFO', 'replication']])).join();
      const [own, acknowledged] = [/master_repl_offset:(\d+)/, /,offset=(\d+)/].map((field) =>
        Number(field.exec(text)?.[1]),
      );
      return own - acknowledged > 1 ? undefined : text;
    });
    t.match(info, /master_failover_state:waiting-for-sync/);
    await redis.run([['FAILOVER', 'ABORT']]);
  },
);

t.test('older tools read what balsa sends', { skip: REDIS_7.skip }, async (t) => {
  const cluster = await RealCluster.start(1);
  t.teardown(() => cluster.stop());
  const node = await cluster.leader();
  const address = `127.0.0.1:${node.port}`;
  const redis = await source(t, '--hll-sparse-max-bytes', '0');
  await redis.run([
    ['PFADD', 'u', 'a', 'b'],
    ['PFCOUNT', 'u'],
  ]);
  await node.call('PFADD', 'u', 'a', 'b');
  t.equal((await admin(['compare', redis.address, address])).status, 0, 'equal registers');
  await node.call('PFADD', 'u', 'c');
  t.equal((await admin(['compare', redis.address, address])).status, 1);

  const folder = path.join(redis.dir, 'archive');
  await new Follower(t, '--from', address, '--archive', folder).says(/Archiving to/);
  const base = readdirSync(folder).find((name) => name.startsWith('000001'));
  t.match(
    readFileSync(path.join(folder, base, 'appendonly.aof.1.base.rdb'), 'latin1'),
    /^REDIS0010/,
  );

  const cli = launchFor(t, ['redis-cli', '-p', `${node.port}`, '--replica']);
  await eventually('redis-cli --replica prints a write', async () => {
    await node.call('SET', 'k', 'v'.repeat(5000));
    return cli.output.includes('"SET","k"') || undefined;
  });
});
