import type { Locator } from 'playwright-core';
import t from 'tap';
import type { RealNode } from '../../support/real-cluster.ts';
import { logIn, MARKUP, NEEDS_BROWSER, open, openConsole, see } from './browser.ts';
import { PASSWORD, webCluster } from './web-cluster.ts';

const POD = 'shop-balsa-g0-$1.shop-balsa-nodes.default.svc.cluster.local:6379';

t.test('the console shows and edits data', NEEDS_BROWSER, async (t) => {
  const cluster = await webCluster(t);
  const leader = await cluster.leader();
  const [home] = (await cluster.followers()) as [RealNode];
  const rules = ['on', '>app', '~app:*', '+@read', '+@write', '+@search'];
  await leader.call('ACL', 'SETUSER', 'app', ...rules);
  await leader.call('RPUSH', 'app:jobs', ...Array.from({ length: 150 }, (_, i) => `job-${i}`));
  const { page, faults } = await openConsole(t, home);
  const click = (name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).last().click();
  const confirm = async (name: string): Promise<void> => {
    await page.locator('dialog').getByRole('button', { name }).click();
    await page.locator('dialog').waitFor({ state: 'detached' });
  };
  await page.route('**/api/v1/cluster', async (route) => {
    const text = await (await route.fetch()).text();
    await route.fulfill({ body: text.replace(/127\.0\.0\.1:\d*(\d\d)/g, POD) });
  });
  await logIn(page, '', PASSWORD);

  await t.test('pod names lose their suffix, and are no links through a tunnel', async (t) => {
    await see(page, 'pods', /^shop-balsa-g0-\d+$/);
    t.equal(await page.locator('td a').count(), 0);
    t.ok(
      await page.evaluate(
        "[...document.querySelectorAll('.card')].every((c) => c.scrollWidth <= c.clientWidth)",
      ),
    );
    await page.unrouteAll({ behavior: 'wait' });
  });

  await t.test('the prompt collects a transaction, and recalls it', async (t) => {
    await open(page, 'Prompt');
    const lines = `MULTI\nSET "${MARKUP}" "\\xff\\r\\n" EX 900\nEXEC`;
    await page.getByLabel('Command').pressSequentially(`${lines}\n`);
    await see(page, 'prompt', '1) OK');
    await page.keyboard.press('ArrowUp');
    t.equal(await page.getByLabel('Command').inputValue(), lines);
  });

  await t.test(
    'an edit keeps binary bytes and the TTL, and plain text is taken as typed',
    async (t) => {
      await open(page, 'Keys');
      await click(MARKUP);
      await click('Edit');
      await see(page, 'edit', 'The TTL is kept');
      await page.getByLabel('Value').press('End');
      await page.keyboard.type('!');
      await confirm('Save');
      await see(page, 'string', '\\xff\\r\\n!');
      t.equal(await leader.call('STRLEN', MARKUP), 4);
      t.ok(Number(await leader.call('TTL', MARKUP)) > 0);
      t.equal(await page.locator('main img').count(), 0);
      await click('New key');
      await page.getByLabel('Name').fill('note');
      await page.getByLabel('Value').fill('C:\\new\nline');
      await confirm('Create');
      t.equal(await leader.call('GET', 'note'), 'C:\\new\nline');
      await click('Delete');
      await confirm('Delete');
      t.equal(await leader.call('EXISTS', 'note'), 0);
    },
  );

  await t.test('a document is shown indented, and an edit keeps its large integers', async (t) => {
    const text = '{"id":9007199254740993,"tags":["a\\",]",{}],"n":1}';
    await click('New key');
    await page.getByLabel('Name').fill('doc');
    await page.locator('dialog select').selectOption('json');
    await page.getByLabel('Document').fill(text);
    await confirm('Create');
    await see(page, 'json', '"id": 9007199254740993');
    await click('Edit');
    const field = page.getByLabel('Document');
    await field.fill((await field.inputValue()).replace('"n": 1', '"n": 2'));
    await confirm('Save');
    t.equal(await leader.call('JSON.GET', 'doc'), text.replace(':1}', ':2}'));
    await leader.call('DEL', 'doc');
  });

  await t.test('a Bloom filter is created with its first item', async (t) => {
    await click('New key');
    await page.getByLabel('Name').fill('seen');
    await page.locator('dialog select').selectOption('bloom');
    await page.getByLabel('Item').fill('a');
    await confirm('Create');
    await see(page, 'bloom', 'Expansion rate');
    t.equal(await leader.call('BF.EXISTS', 'seen', 'a'), 1);
    await leader.call('DEL', 'seen');
  });

  await t.test('the biggest key is paged, and loses an element', async (t) => {
    await page.getByLabel('Show').selectOption('Biggest keys');
    await see(page, 'biggest', '2 biggest keys');
    await page.locator('td button').first().click();
    await click('Next');
    await click('Remove 120');
    await confirm('Remove');
    await see(page, 'list', '149 elements');
    t.equal(await leader.call('LINDEX', 'app:jobs', '120'), 'job-121');
    await open(page, 'Commands');
    await see(page, 'commands', 'LREM');
    await open(page, 'Users');
    await see(page, 'users', '~app:*');
  });

  await t.test('a user without INFO sees its own keys, and no earlier commands', async (t) => {
    await click('Log out');
    await logIn(page, 'app', 'app');
    await see(page, 'keys', '1 hidden by your permissions');
    t.same(await page.locator('nav a').allTextContents(), ['Keys', 'Indexes', 'Prompt']);
    await open(page, 'Prompt');
    t.notMatch(await page.getByRole('log').innerText(), 'MULTI');
  });
  t.same(faults, []);
});

t.test('the console has views for developers', NEEDS_BROWSER, async (t) => {
  const cluster = await webCluster(t);
  const leader = await cluster.leader();
  const [home] = (await cluster.followers()) as [RealNode];
  const { page, faults } = await openConsole(t, home);
  const button = (name: string): Locator => page.getByRole('button', { name, exact: true });
  const press = (name: string): Promise<void> => button(name).last().press('Enter');
  const find = async (key: string): Promise<void> => {
    await page.getByLabel('Pattern').fill(key);
    await page.keyboard.press('Enter');
    await press(key);
  };
  await logIn(page, '', PASSWORD);

  await t.test('JSON in a value is formatted, and the stored text is a switch away', async (t) => {
    const json = `{"id":9007199254740993, "2":"${MARKUP}","1":1.10}`;
    const formatted = `{\n  "id": 9007199254740993,\n  "2": "${MARKUP}",\n  "1": 1.10\n}`;
    await leader.call('SET', 'in-string', json);
    await leader.call('HSET', 'in-hash', 'data', json, 'note', '[no JSON]');
    await leader.call('RPUSH', 'in-list', json);
    await leader.call('XADD', 'in-stream', '1-1', 'event', 'paid', 'data', json);
    await open(page, 'Keys');
    for (const key of ['in-string', 'in-hash', 'in-list', 'in-stream']) {
      await find(key);
      await see(page, `json-${key}`, '"id": 9007199254740993');
      t.match(await page.locator('.detail').innerText(), formatted);
      t.equal(await page.locator('main img').count(), 0);
      await page.getByLabel('Format JSON').press('Space');
      await page.getByText(json).waitFor();
      await press('Close');
    }
  });

  await t.test(
    'an entry with many fields shows the first ones until more are asked for',
    async (t) => {
      await leader.call('XADD', 'wide', '*', ...Array.from({ length: 60 }, (_, i) => `word-${i}`));
      await find('wide');
      await button('More of 30 fields').waitFor();
      t.equal(await page.locator('dt').count(), 20);
      await press('More of 30 fields');
      await page.getByText('word-59').waitFor();
    },
  );

  await t.test('keys are grouped by prefix, and a long level waits to be continued', async (t) => {
    const fill = "for i=1,ARGV[2] do redis.call('set',ARGV[1]..i,1) end";
    await leader.call('EVAL', fill, '0', 'bull:m[a]il:', '20');
    await leader.call('EVAL', fill, '0', `bull:${MARKUP}:`, '900');
    await page.getByLabel('Pattern').fill('');
    await page.keyboard.press('Enter');
    await see(page, 'prefixes', '920 keys');
    await press('bull:*');
    await see(page, 'prefixes-below', `bull:${MARKUP}:*`);
    t.equal(await page.locator('main img').count(), 0);
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await press('Continue');
    await page.getByRole('heading', { name: '900 keys', exact: true }).waitFor();
    await press('bull:');
    await press('bull:m[a]il:*');
    await press('bull:m[a]il:20');
    await see(page, 'prefixes-key', '1 byte');
    t.equal(await page.getByRole('table', { name: 'Keys' }).locator('tbody tr').count(), 20);
  });

  await t.test('the prompt explains and completes commands, and lets the focus go', async (t) => {
    await open(page, 'Prompt');
    const input = page.getByLabel('Command');
    const keys = async (...names: string[]): Promise<string> => {
      for (const name of names) await page.keyboard.press(name);
      return input.inputValue();
    };
    await input.pressSequentially('help set\n');
    await page.getByRole('log').getByText('Group: string').waitFor();
    await input.pressSequentially('hse');
    await page.getByText('hsetnx').waitFor();
    t.equal(await keys('Tab', 'Tab'), 'hsetex');
    await see(page, 'prompt-help', 'HSETEX key');
    t.equal(await keys('Space', 'k', 'Space', 'k', 'e', 'Tab'), 'hsetex k keepttl ');
    t.equal(await keys('e', 'Escape', 'Tab'), 'hsetex k keepttl e');
    t.equal(await page.locator(':focus').innerText(), 'Run');
    await input.fill('');
    await keys('Tab');
    t.equal(await page.locator(':focus').innerText(), 'Run');
    await open(page, 'Keys');
  });

  await t.test('an index is described and searched, and Back returns from a key', async (t) => {
    const schema = [
      '$.state',
      'AS',
      'state',
      'TAG',
      '$.total',
      'AS',
      'total',
      'NUMERIC',
      'SORTABLE',
    ];
    await leader.call(
      'FT.CREATE',
      MARKUP,
      'ON',
      'JSON',
      'PREFIX',
      '1',
      'order:',
      'SCHEMA',
      ...schema,
    );
    for (let total = 1; total <= 25; total++)
      await leader.call(
        'JSON.SET',
        `order:[${total}]`,
        '$',
        JSON.stringify({ state: 'open', total, note: MARKUP }),
      );
    await leader.call('JSON.SET', 'order:bad', '$', '{"total":"much"}');
    await open(page, 'Indexes');
    await see(page, 'indexes', 'JSON order:*');
    t.match(await page.locator('tbody tr').innerText(), /\s2\s+25\s+[\d.]+ K?B\s+1$/);
    await open(page, MARKUP);
    await page.getByText('1 indexing failure').waitFor();
    await page.getByText('25 matches').waitFor();
    await page.getByLabel('Query').fill('@total:[3');
    await page.keyboard.press('Enter');
    await see(page, 'index-error', /syntax error/i);
    await page.getByLabel('Query').fill('@total:[3 +inf]');
    await page.getByLabel('Options').fill('SORTBY total DESC');
    await page.keyboard.press('Enter');
    await page.getByText('23 matches').waitFor();
    await press('Next');
    await see(page, 'index', '21 to 23');
    t.equal(await page.locator('main img').count(), 0);
    await open(page, 'order:[4]');
    await page.locator('.detail').getByText('"total": 4').waitFor();
    await button('order:[4]').waitFor();
    await page.goBack();
    await page.getByText('21 to 23').waitFor();
    t.equal(await page.getByLabel('Query').inputValue(), '@total:[3 +inf]');
    await open(page, 'Keys');
  });

  await t.test("a stream's groups lead to consumers, pending entries and the entry", async (t) => {
    const fill = "for i=1,130 do redis.call('xadd',KEYS[1],i..'-0','order','no '..i) end";
    await leader.call('EVAL', fill, '1', 'orders');
    for (const group of ['audit', 'billing'])
      await leader.call('XGROUP', 'CREATE', 'orders', group, '0');
    for (const [name, count] of [
      ['worker', '110'],
      [MARKUP, '2'],
    ])
      await leader.call(
        'XREADGROUP',
        'GROUP',
        'billing',
        name,
        'COUNT',
        count,
        'STREAMS',
        'orders',
        '>',
      );
    const rows = (name: string): Locator => page.getByRole('table', { name }).locator('tbody tr');
    await find('orders');
    await press('Consumer groups');
    await page.getByText('The group has no consumers').waitFor();
    t.match(await rows('Groups').last().innerText(), /^billing\s+2\s+112\s+18\s+112-0/);
    await press('billing');
    await button('100-0').waitFor();
    await press('Next');
    await button('101-0').waitFor();
    t.equal(await rows('Pending entries').count(), 12);
    await press(MARKUP);
    await rows(`Pending entries of ${MARKUP}`).first().waitFor();
    await see(page, 'stream-groups', '111-0');
    t.equal(await rows('Pending entries').count(), 2);
    await leader.call('XACK', 'orders', 'billing', '112-0');
    await button('112-0').waitFor({ state: 'detached' });
    await press('111-0');
    await rows('Elements').first().getByText('no 111').waitFor();
    t.equal(await page.locator('main img').count(), 0);
  });
  t.same(faults, []);
});
