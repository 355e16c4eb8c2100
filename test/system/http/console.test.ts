import type { Page } from 'playwright-core';
import t from 'tap';
import { start } from '../../../src/library/start.ts';
import { launchFor } from '../../support/launch.ts';
import { freePort, type RealNode } from '../../support/real-cluster.ts';
import { skipWithout } from '../../support/redis-tools.ts';
import { logIn, MARKUP, NEEDS_BROWSER, open, openConsole, see } from './browser.ts';
import { PASSWORD, traffic, webCluster } from './web-cluster.ts';

const MAX_PAGE_BYTES = 200_000;

const addressOf = ({ port }: RealNode): string => `127.0.0.1:${port}`;

const leaderRow = (page: Page): ReturnType<Page['locator']> => page.locator('tr:has(.role.leader)');

t.test('the console', NEEDS_BROWSER, async (t) => {
  const cluster = await webCluster(t);
  const first = await cluster.leader();
  const [home, third] = (await cluster.followers()) as [RealNode, RealNode];
  await first.call('ACL', 'SETUSER', 'viewer', 'on', '>view', '~*', '+@read', '+@search', '+info');
  const stopTraffic = await traffic(home);
  const { page, faults } = await openConsole(t, home);

  await t.test('a read-only user logs in, sees the health, and cannot act', async (t) => {
    await logIn(page, 'viewer', 'wrong');
    await see(page, 'login', 'Wrong user name or password');
    await logIn(page, 'viewer', 'view');
    await see(page, 'viewer', '1 more node may fail');
    t.match(await page.locator('.contents').innerText(), /db0 [\d,]+ keys, [\d,]+ with a TTL/);
    t.same(await page.getByRole('button').allTextContents(), ['Log out']);
    t.same(await page.locator('nav a').allTextContents(), [
      'Overview',
      'Keys',
      'Indexes',
      'Prompt',
      'Charts',
      'Commands',
      'Timeline',
    ]);
    const attempt = `fetch('api/v1/transfer-leader', { method: 'POST', headers: { 'content-type':
      'application/json', authorization: 'Bearer ' + sessionStorage['balsa-token'] } }).then((r) => r.status)`;
    t.equal(await page.evaluate(attempt), 403);
    const weight = `performance.getEntries().filter(({ name }) => !name.includes('/api/'))
      .reduce((sum, { encodedBodySize = 0 }) => sum + encodedBodySize, 0)`;
    const bytes = Number(await page.evaluate(weight));
    t.ok(bytes > 10_000 && bytes <= MAX_PAGE_BYTES, `the page has ${bytes} bytes`);
    await page.getByRole('button', { name: 'Log out' }).click();
  });

  await t.test(
    'an administrator transfers leadership and takes a snapshot, by keyboard',
    async (t) => {
      await logIn(page, '', PASSWORD);
      for (const button of ['Snapshot', 'Make leader']) {
        await page.getByRole('button', { name: `${button}: ${addressOf(third)}` }).press('Enter');
        await see(page, 'confirm', 'Cancel');
        await page.keyboard.press('Tab');
        await page.keyboard.press('Enter');
        await page.locator('dialog').waitFor({ state: 'detached' });
      }
      await leaderRow(page).getByText(addressOf(third)).waitFor();
      t.equal(await cluster.leader(), third);
      await page.reload();
      await see(page, 'overview', /\d s ago/);
    },
  );

  await t.test("it shows the nodes' zones, and the one that their group prefers", async (t) => {
    for (const node of cluster.nodes) {
      const zone = node === third ? 'eu' : 'us';
      await node.call('CONFIG', 'SET', 'availability-zone', zone, 'raft.leader-zone', 'eu');
    }
    await page.getByRole('cell', { name: 'us', exact: true }).nth(1).waitFor();
    await see(page, 'zones', 'prefers zone eu');
    t.match(await leaderRow(page).innerText(), /\seu\s+leader/);
    for (const node of cluster.nodes)
      await node.call('CONFIG', 'SET', 'availability-zone', '', 'raft.leader-zone', '');
  });

  await t.test('keys and client names stay text', async (t) => {
    const client = await home.client();
    await client.ok('CLIENT', 'SETNAME', '<script>alert(2)</script>');
    await client.ok('CONFIG', 'SET', 'slowlog-log-slower-than', '0');
    await client.ok('SET', MARKUP, '1');
    await client.ok('CONFIG', 'SET', 'slowlog-log-slower-than', '10000');
    await open(page, 'Slow log');
    await page.getByLabel('Search').fill('onerror');
    await see(page, 'slowlog', `SET "${MARKUP}" 1`);
    t.equal(await page.locator('main img').count(), 0);
    await open(page, 'Clients');
    await see(page, 'clients', '<script>alert(2)</script>');
    client.close();
    await open(page, 'Settings');
    await page.getByLabel('Search').fill('pass');
    await page.getByText('raft.addr', { exact: true }).waitFor({ state: 'detached' });
    await see(page, 'settings', '(redacted)');
    await open(page, 'Charts');
    await see(page, 'charts', /^[\d.]+ ms$/);
    await page.getByLabel('Show').selectOption('Cluster');
    await see(page, 'charts-cluster', /^cluster$/);
    await page.getByLabel('Show').selectOption('Databases');
    await see(page, 'charts-databases', 'db0');
    await stopTraffic();
  });

  await t.test(
    'it shows a replica, and a source',
    { skip: skipWithout('redis-server') },
    async (t) => {
      await open(page, 'Overview');
      const port = `${await freePort()}`;
      const follows = ['--replicaof', '127.0.0.1', `${first.port}`, '--masterauth', PASSWORD];
      const words = ['--bind', '127.0.0.1', '--port', port, '--dir', cluster.folder, ...follows];
      launchFor(t, ['redis-server', ...words]);
      const table = page.getByRole('table', { name: 'Replication' });
      await table.getByText('online').waitFor();
      t.match(await table.innerText(), `127.0.0.1:${port}\nreplica of ${addressOf(first)}`);
      await third.call('REPLICAOF', '127.0.0.1', `${await freePort()}`);
      await see(page, 'replication', 'source of Group');
      await third.call('REPLICAOF', 'NO', 'ONE');
    },
  );

  await t.test('it lists a gateway while that runs', async (t) => {
    await open(page, 'Overview');
    await using gateway = await start({ gateway: addressOf(first), requirepass: PASSWORD });
    await see(page, 'gateways', '1 gateway');
    const table = page.getByRole('table', { name: 'Gateways' });
    t.match(
      await table.innerText(),
      new RegExp(`127.0.0.1:${gateway.port}\\s+[\\d.]+\\s+default\\s+0`),
    );
    await gateway.stop();
    await table.waitFor({ state: 'detached' });
  });

  await t.test('it shows a new leader, a lost majority, and a lost node', async (t) => {
    await open(page, 'Overview');
    await leaderRow(page).getByText(addressOf(third)).waitFor();
    await third.stop('SIGKILL');
    await leaderRow(page)
      .filter({ hasNotText: addressOf(third) })
      .waitFor();
    t.pass('a new leader is shown');
    await see(page, 'degraded', 'the next failure can stop the cluster');
    await first.stop('SIGKILL');
    await see(page, 'no-majority', 'Bring back 1 more');
    await open(page, 'Timeline');
    await see(page, 'timeline', `Node ${addressOf(first)} is unreachable`);
    await open(page, 'Charts');
    await see(page, 'charts-no-majority', addressOf(home));
    await open(page, 'Overview');
    await home.stop('SIGKILL');
    await see(page, 'unreachable', 'This node does not answer');
  });
  t.same(faults, []);
});
