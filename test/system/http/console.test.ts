import { spawn } from 'node:child_process';
import path from 'node:path';
import { chromium, type Page } from 'playwright-core';
import t from 'tap';
import { eventually, freePort, type RealNode } from '../../support/real-cluster.ts';
import { skipWithout } from '../../support/redis-tools.ts';
import { findProgram, httpOf, PASSWORD, traffic, webCluster } from './web-cluster.ts';

/** With `SCREENSHOTS=directory`, each view is saved there: wide and light, and on a dark phone. */
const { SCREENSHOTS } = process.env;
const MARKUP = '<img src=x onerror=alert(1)>';
const MAX_PAGE_BYTES = 150_000;
const WIDE = { width: 1280, height: 600 };
const PHONE = { width: 390, height: 800 };

const executablePath = findProgram('chromium', 'chromium-browser', 'google-chrome');

/** The browser finds no host but this one, and asks for no updates. */
const FLAGS = [
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
  ...['--no-proxy-server', '--disable-quic', '--disable-gpu', '--disable-sync'],
  ...['--disable-background-networking', '--disable-component-update'],
];

const addressOf = ({ port }: RealNode): string => `127.0.0.1:${port}`;

/** Waits for a text; then checks that the view fits a phone. */
async function see(page: Page, name: string, text: string | RegExp): Promise<void> {
  await page.getByText(text).first().waitFor();
  const save = async (suffix: string): Promise<void> => {
    if (SCREENSHOTS === undefined) return;
    await page.waitForTimeout(300);
    await page.screenshot({ path: path.join(SCREENSHOTS, `${name}${suffix}.png`), fullPage: true });
  };
  await save('');
  await page.setViewportSize(PHONE);
  await page.emulateMedia({ colorScheme: 'dark' });
  const fits = `document.documentElement.scrollWidth <= ${PHONE.width}`;
  await eventually(`${name} to fit a phone`, async () => (await page.evaluate(fits)) || undefined);
  await save('-phone');
  await page.setViewportSize(WIDE);
  await page.emulateMedia({ colorScheme: 'light' });
}

async function logIn(page: Page, user: string, password: string): Promise<void> {
  await page.getByLabel('User').fill(user);
  await page.keyboard.press('Tab');
  await page.keyboard.type(password);
  await page.keyboard.press('Enter');
}

const open = (page: Page, view: string): Promise<void> =>
  page.getByRole('link', { name: view }).press('Enter');

const leaderRow = (page: Page): ReturnType<Page['locator']> => page.locator('tr:has(.role.leader)');

t.test('the console', { skip: !executablePath && 'Chromium is not installed' }, async (t) => {
  const cluster = await webCluster(t);
  const first = await cluster.leader();
  const [home, third] = (await cluster.followers()) as [RealNode, RealNode];
  await first.call('ACL', 'SETUSER', 'viewer', 'on', '>view', '~*', '+@read', '+info');
  const stopTraffic = await traffic(home);
  const browser = await chromium.launch({ executablePath: executablePath ?? '', args: FLAGS });
  t.teardown(() => browser.close());
  const page = await browser.newPage({ viewport: WIDE });
  const faults: string[] = [];
  page.on('dialog', (dialog) => faults.push(`alert: ${dialog.message()}`));
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('console', (line) => /Content Security/.test(line.text()) && faults.push(line.text()));
  page.on('request', (sent) => sent.url().includes(httpOf(home)) || faults.push(sent.url()));
  await page.goto(`http://${httpOf(home)}/`);

  await t.test('a read-only user logs in, sees the health, and cannot act', async (t) => {
    await logIn(page, 'viewer', 'wrong');
    await see(page, 'login', 'Wrong user name or password');
    await logIn(page, 'viewer', 'view');
    await see(page, 'viewer', '1 more node may fail');
    t.match(await page.locator('.contents').innerText(), /db0 [\d,]+ keys, [\d,]+ with a TTL/);
    t.same(await page.getByRole('button').allTextContents(), ['Log out']);
    t.same(await page.locator('nav a').allTextContents(), ['Overview', 'Charts', 'Timeline']);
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
    await page.getByText('raft.addr').waitFor({ state: 'detached' });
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
      const redis = spawn('redis-server', words, { stdio: 'ignore' });
      t.teardown(() => void redis.kill('SIGKILL'));
      const table = page.getByRole('table', { name: 'Replication' });
      await table.getByText('online').waitFor();
      t.match(await table.innerText(), `127.0.0.1:${port}\nreplica of ${addressOf(first)}`);
      await third.call('REPLICAOF', '127.0.0.1', `${await freePort()}`);
      await see(page, 'replication', 'source of Group');
      await third.call('REPLICAOF', 'NO', 'ONE');
    },
  );

  await t.test('it shows a new leader, a lost majority, and a lost node', async (t) => {
    await open(page, 'Overview');
    await leaderRow(page).getByText(addressOf(third)).waitFor();
    const killedAt = performance.now();
    await third.stop('SIGKILL');
    await leaderRow(page)
      .filter({ hasNotText: addressOf(third) })
      .waitFor();
    t.pass(`a new leader is shown after ${Math.round(performance.now() - killedAt)} ms`);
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
