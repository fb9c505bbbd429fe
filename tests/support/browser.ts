import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

/** Returns the path of a Chromium-based browser: `$KUBELAB_BROWSER`, or the first one on PATH. Returns undefined if there is none. */
export function findBrowser(): string | undefined {
  const given = process.env.KUBELAB_BROWSER;
  if (given !== undefined) return existsSync(given) ? given : undefined;
  const folders = (process.env.PATH ?? '').split(':');
  return NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
}

/** Launches Chromium. Its sandbox is disabled when running as root, which cannot use it. The browser only opens the lab's dashboard. */
export async function launchBrowser(executablePath: string): Promise<Browser> {
  const { chromium } = await import('playwright-core');
  return chromium.launch({ executablePath, args: process.getuid?.() === 0 ? ['--no-sandbox'] : [] });
}

/** Opens the address that the command line printed, and waits for the board. The dashboard is built on first use. */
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
