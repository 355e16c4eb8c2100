import { writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { skipWithoutRedis } from '../../commands/redis-server.ts';
import { eventually, freePort, RealCluster } from '../../support/real-cluster.ts';
import { skipWithout } from '../../support/redis-tools.ts';
import { type Backend, daemon, http, sameAsOnRedis } from './backends.ts';

/** Messages of each kind that are learned. */
const MESSAGES = 10;
const TEXTS = {
  spam: 'cheap pills casino winner lottery prize money offer discount bonus jackpot luxury watches credit',
  ham: 'meeting agenda project review schedule minutes budget report colleague release planning draft notes',
} as const;
type Kind = keyof typeof TEXTS;
const KINDS: readonly Kind[] = ['spam', 'ham'];

/** Only Bayes and its expiry: none of the default modules, which ask DNS lists, maps and fuzzy servers. */
function configuration(dir: string, port: number, redis: number, replica = redis): string {
  return `options {
      filters = ""; explicit_modules = ["bayes_expiry"]; disable_hyperscan = true; disable_monitoring = true;
      tempdir = "${dir}"; hs_cache_dir = "${dir}"; pidfile = "${dir}/pid";
      url_tld = "${dir}/tlds";
      dns { nameserver = ["127.0.0.1"]; }
    }
    logging { type = "console"; level = "info"; }
    actions { reject = 15; }
    group "statistics" { symbols { BAYES_SPAM { weight = 5; } BAYES_HAM { weight = -3; } } }
    worker "controller" { bind_socket = "127.0.0.1:${port}"; secure_ip = "127.0.0.1"; count = 1; }
    modules { path = "$PLUGINSDIR/bayes_expiry.lua"; }
    bayes_expiry { interval = 1; count = 500; }
    classifier "bayes" {
      backend = "redis"; timeout = 10;
      write_servers = "127.0.0.1:${redis}"; read_servers = "127.0.0.1:${replica}";
      new_schema = true; expire = 8640000; min_tokens = 11; min_learns = 2;
      tokenizer { name = "osb"; }
      cache { type = "redis"; }
      statfile { symbol = "BAYES_HAM"; spam = false; }
      statfile { symbol = "BAYES_SPAM"; spam = true; }
    }\n`;
}

/** Words that all messages of the kind have, then words of its own. */
function message(kind: Kind, number: number): RequestInit {
  const letter = (i: number): string => String.fromCharCode(97 + i);
  const own = Array.from({ length: 12 }, (_, i) => `${kind}${letter(number)}${letter(i)}x`);
  const head = `Message-ID: <${kind}${number}@test>\r\nContent-Type: text/plain`;
  return { method: 'POST', body: `${head}\r\n\r\n${TEXTS[kind]} ${own.join(' ')}\r\n` };
}

async function learn(port: number, from: number, to: number): Promise<void> {
  for (let i = from; i < to; i++) {
    for (const kind of KINDS) await http(port, `/learn${kind}`, message(kind, i));
  }
}

/** The symbol and score for a new message of each kind. */
function classify(port: number): Promise<unknown[]> {
  const check = async (kind: Kind): Promise<unknown> => {
    const { symbols } = JSON.parse(await http(port, '/checkv2', message(kind, MESSAGES)));
    return symbols[`BAYES_${kind.toUpperCase()}`];
  };
  return Promise.all(
    KINDS.map((kind) => eventually(`${kind} to be recognized`, () => check(kind))),
  );
}

interface Token {
  readonly name: string;
  /** In ham, and in spam. */
  readonly counts: readonly number[];
  readonly expires: boolean;
}

async function tokens(backend: Backend): Promise<Token[]> {
  const [names = []] = (await backend.batch([['KEYS', 'RS_*']])) as string[][];
  const counts = (await backend.batch(
    names.sort().map((name) => ['HMGET', name, 'H', 'S']),
  )) as unknown[][];
  const ttls = await backend.batch(names.map((name) => ['TTL', name]));
  return names.map((name, i) => ({
    name,
    counts: counts[i]?.map(Number) ?? [],
    expires: ttls[i] !== -1,
  }));
}

/** `ports`: of the server that it writes to, and of another that it reads from. */
async function rspamd(
  t: Test,
  ...ports: [number, number?]
): Promise<{ port: number; output: () => string }> {
  const port = await freePort();
  const output = daemon(t, 'rspamd', (dir) => {
    writeFileSync(path.join(dir, 'tlds'), 'test\n');
    writeFileSync(path.join(dir, 'rspamd.conf'), configuration(dir, port, ...ports));
    return ['--no-fork', '--insecure', `--var=DBDIR=${dir}`, '-c', path.join(dir, 'rspamd.conf')];
  });
  await eventually('rspamd to listen', () => http(port, '/ping'), 60_000);
  return { port, output };
}

async function scenario(t: Test, backend: Backend): Promise<unknown> {
  const { port, output } = await rspamd(t, backend.port);
  await learn(port, 0, MESSAGES / 2);
  const before = await classify(port);
  await backend.failOver();
  t.same(await classify(port), before, 'the failover changes no score');
  await learn(port, MESSAGES / 2, MESSAGES);

  // The second cycle that ends from now on has seen all that was learned.
  const from = output().length;
  const cycles = () => [
    ...output()
      .slice(from)
      .matchAll(/expiry cycle in (\d+) steps: (\d+) items/g),
  ];
  const [, steps, checked] = await eventually('a whole expiry cycle', () => cycles()[1], 60_000);
  const all = await tokens(backend);
  t.ok(Number(steps) > 1, `the cycle took ${steps} steps`);
  t.equal(Number(checked), all.length, 'it checked every token');
  const onlyInOneKind = (times: number): Token[] =>
    all.filter(({ counts }) => counts.includes(0) && counts.includes(times));
  const [significant, rare] = [onlyInOneKind(MESSAGES), onlyInOneKind(1)];
  t.same(
    [...new Set(significant.map(({ expires }) => expires))],
    [false],
    'significant tokens persist',
  );
  // What counts as rare depends on the other tokens of the same page.
  t.ok(rare.filter(({ expires }) => expires).length > 0.9 * rare.length, 'rare tokens expire');
  t.notMatch(output(), /user_script/, 'no script failed');
  return [before, await classify(port), all.map(({ name, counts }) => `${name} ${counts}`)];
}

const isIsolated = Object.keys(networkInterfaces()).join() === 'lo';
const skip = isIsolated
  ? skipWithout('rspamd') || skipWithoutRedis()
  : 'rspamd runs only without a network: make apps';
t.test('rspamd learns, classifies and expires tokens through a failover', { skip }, (t) =>
  sameAsOnRedis(t, scenario),
);

t.test('rspamd learns on a master, and classifies from its replica', { skip }, async (t) => {
  const cluster = await RealCluster.start(1);
  t.teardown(() => cluster.stop());
  const master = await cluster.leader();
  const replica = await cluster.newcomer(['--replicaof', '127.0.0.1', `${master.port}`]);
  await replica.start();
  const { port, output } = await rspamd(t, master.port, replica.port);
  await learn(port, 0, MESSAGES);
  await eventually(
    'the replica has all',
    async () => {
      const [sent, applied] = [await master.info('replication'), await replica.info('replication')];
      return sent['master_repl_offset'] === applied['slave_repl_offset'] || undefined;
    },
    60_000,
  );
  t.notMatch(output(), /user_script|READONLY/, 'no command failed');
  await master.stop();
  t.match(await classify(port), [{ name: 'BAYES_SPAM' }, { name: 'BAYES_HAM' }]);
});
