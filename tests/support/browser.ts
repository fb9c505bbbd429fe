import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

/**
 * Returns the path of a Chromium-based browser: `$KUBELAB_BROWSER`, or the first one on PATH. Returns
 * undefined if there is none.
 */
export function findBrowser(): string | undefined {
  const given = process.env.KUBELAB_BROWSER;
  if (given !== undefined) return existsSync(given) ? given : undefined;
  const folders = (process.env.PATH ?? '').split(':');
  return NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
}

/**
 * Launches Chromium. When running as root, this disables Chromium's sandbox, because the sandbox does not
 * work for root. The browser only opens the lab's dashboard.
 */
export async function launchBrowser(executablePath: string): Promise<Browser> {
  const { chromium } = await import('playwright-core');
  const args = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  // Playwright's signal handlers would keep the test running. Chromium exits by itself when this process
  // does.
  return chromium.launch({ executablePath, args, handleSIGTERM: false, handleSIGHUP: false });
}

/**
 * Opens the dashboard URL that the CLI printed, and waits until a node is shown. The timeout is long because
 * the dashboard is built on first use.
 */
export async function openPage(
  browser: Browser,
  url: string,
  options: Parameters<Browser['newPage']>[0] = {},
): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, ...options });
  await page.goto(url);
  await page.waitForSelector('[data-node]', { timeout: 180_000 });
  return page;
}

/**
 * Switches the dashboard to a token's user, or back to the administrator, and waits until it has reloaded.
 */
export async function signIn(page: Page, token: string | undefined): Promise<void> {
  const reloaded = page.waitForEvent('load');
  await page.getByLabel('Current user').click();
  await page.getByText(token === undefined ? 'Switch back to administrator' : 'Use a token').click();
  if (token !== undefined) {
    await page.getByLabel('Token', { exact: true }).fill(token);
    await page.getByRole('button', { name: 'Sign in' }).click();
  }
  await reloaded;
}
