import path from 'node:path';
import { chromium, type Page } from 'playwright-core';
import type { Test } from 'tap';
import { eventually, type RealNode } from '../../support/real-cluster.ts';
import { findProgram, httpOf } from './web-cluster.ts';

/** With `SCREENSHOTS=directory`, each view is saved there: wide and light, and on a dark phone. */
const { SCREENSHOTS } = process.env;
export const MARKUP = '<img src=x onerror=alert(1)>';
const WIDE = { width: 1360, height: 700 };
const PHONE = { width: 390, height: 800 };

const executablePath = findProgram('chromium', 'chromium-browser', 'google-chrome');
export const NEEDS_BROWSER = { skip: !executablePath && 'Chromium is not installed' };

/** The browser finds no host but this one, and asks for no updates. */
const FLAGS = [
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
  ...['--no-proxy-server', '--disable-quic', '--disable-gpu', '--disable-sync'],
  ...['--disable-background-networking', '--disable-component-update'],
];

/** Waits for a text; then checks that the view fits a phone. */
export async function see(page: Page, name: string, text: string | RegExp): Promise<void> {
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

export async function logIn(page: Page, user: string, password: string): Promise<void> {
  await page.getByLabel('User', { exact: true }).fill(user);
  await page.keyboard.press('Tab');
  await page.keyboard.type(password);
  await page.keyboard.press('Enter');
}

export const open = (page: Page, view: string): Promise<void> =>
  page.getByRole('link', { name: view }).press('Enter');

/** `faults` collects script errors, alerts, and requests to other nodes. */
export async function openConsole(
  t: Test,
  home: RealNode,
): Promise<{ page: Page; faults: string[] }> {
  const browser = await chromium.launch({ executablePath: executablePath ?? '', args: FLAGS });
  t.teardown(() => browser.close());
  const page = await browser.newPage({ viewport: WIDE });
  const faults: string[] = [];
  page.on('dialog', (dialog) => faults.push(`alert: ${dialog.message()}`));
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('console', (line) => /Content Security/.test(line.text()) && faults.push(line.text()));
  page.on('request', (sent) => sent.url().includes(httpOf(home)) || faults.push(sent.url()));
  await page.goto(`http://${httpOf(home)}/`);
  return { page, faults };
}
