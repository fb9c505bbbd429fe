import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { findBrowser, launchBrowser } from '../support/browser.ts';
import { ROOT } from '../support/lab.ts';

const SAMPLE = join(ROOT, 'docs/node-death.html');
const browserPath = findBrowser();

test('the sample recording embeds no third-party fonts or licences', () => {
  assert.doesNotMatch(
    readFileSync(SAMPLE, 'utf8'),
    /@font-face|Permission is hereby granted|__preactattr|YAMLParseError/,
  );
});

test('the sample recording loads without errors using the libraries in node_modules, and shows node-2 as down', {
  skip: browserPath === undefined && 'no Chromium is installed',
  timeout: 180_000,
}, async (t) => {
  const browser = await launchBrowser(browserPath ?? '');
  t.after(() => browser.close());
  const page = await browser.newPage({ offline: true });
  const problems: string[] = [];
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => problems.push(message.text()));
  // Serve CDN requests from the locally installed packages.
  await page.route(/^https:/, (route) => {
    const path = new URL(route.request().url()).pathname.replace(/^\/npm\/([^@]+)@[^/]+/, 'node_modules/$1');
    return route.fulfill({
      path: join(ROOT, path),
      headers: { 'access-control-allow-origin': '*' },
      contentType: 'text/javascript',
    });
  });
  await page.goto(pathToFileURL(SAMPLE).href);
  assert.deepEqual(
    problems,
    [],
    'after updating a library, regenerate the sample with "npm run screenshots"',
  );
  await page.locator('[data-node=node-2]', { hasText: 'down' }).waitFor({ timeout: 120_000 });
  await page.getByRole('button', { name: 'Play' }).click();
  await page.locator('[data-node=node-2]', { hasNotText: 'down' }).waitFor({ timeout: 120_000 });
  assert.deepEqual(problems, []);
});
