import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { skipWithoutRedis } from '../../commands/redis-server.ts';
import { eventually, freePort } from '../../support/real-cluster.ts';
import { skipWithout } from '../../support/redis-tools.ts';
import { type Backend, daemon, http, sameAsOnRedis } from './backends.ts';

const MODULE = '/usr/lib/nginx/modules/ngx_nchan_module.so';
const AS_JSON = { headers: { accept: 'text/json' } };

function configuration(port: number, redis: number): string {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  return `load_module ${MODULE};
    daemon off; pid pid; error_log stderr notice;
    events {}
    http {
      access_log off;
      ${temporary.map((name) => `${name}_temp_path ${name};`).join(' ')}
      upstream store { nchan_redis_server 127.0.0.1:${redis}; nchan_redis_accurate_subscriber_count on; }
      server {
        listen 127.0.0.1:${port};
        location /pub { nchan_publisher; nchan_channel_id $arg_id; nchan_redis_pass store; }
        location /sub { nchan_subscriber; nchan_channel_id $arg_id; nchan_redis_pass store; }
      }
    }`;
}

async function nginx(t: Test, backend: Backend): Promise<number> {
  const port = await freePort();
  daemon(t, 'nginx', (dir) => {
    writeFileSync(path.join(dir, 'nginx.conf'), configuration(port, backend.port));
    return ['-p', dir, '-e', 'stderr', '-c', 'nginx.conf'];
  });
  return port;
}

function publish(port: number, channel: string, body: string): Promise<string> {
  return http(port, `/pub?id=${channel}`, { method: 'POST', body });
}

/** Two servers that share nothing but the backend. */
async function scenario(t: Test, backend: Backend): Promise<unknown> {
  const [publisher, subscriber] = [await nginx(t, backend), await nginx(t, backend)];
  const channel = async (id: string): Promise<{ messages: number; subscribers: number }> =>
    JSON.parse(await http(publisher, `/pub?id=${id}`, AS_JSON));
  const seen: unknown[] = [];
  for (const round of ['before', 'after']) {
    if (round === 'after') await backend.failOver();
    for (const port of [publisher, subscriber]) {
      await eventually('Nchan to connect', () => publish(port, 'ready', 'x'), 30_000);
    }
    await publish(publisher, 'stored', round);
    const isCounted = async () => (await channel(round)).subscribers === 1 || undefined;
    const [received] = await Promise.all([
      http(subscriber, `/sub?id=${round}`),
      eventually('the subscriber to be counted', isCounted).then(() =>
        publish(publisher, round, 'live'),
      ),
    ]);
    t.equal(received, 'live', `a waiting subscriber gets its message ${round} the failover`);
    seen.push((await channel('stored')).messages);
  }
  t.equal(await http(subscriber, '/sub?id=stored'), 'before', 'the oldest message is still stored');
  return seen;
}

const skip = existsSync(MODULE)
  ? skipWithout('nginx') || skipWithoutRedis()
  : 'Nchan is not installed';
t.test('Nchan delivers and stores messages through a failover', { skip }, (t) =>
  sameAsOnRedis(t, scenario),
);
