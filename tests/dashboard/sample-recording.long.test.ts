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

test('the sample recording works without a network, also on a phone', {
  skip: browserPath === undefined && 'no Chromium is installed',
  timeout: 300_000,
}, async (t) => {
  const browser = await launchBrowser(browserPath ?? '');
  t.after(() => browser.close());
  const page = await browser.newPage({ offline: true, viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(120_000);
  const problems: string[] = [];
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('console', (message) => problems.push(message.text()));
  await page.goto(pathToFileURL(SAMPLE).href);
  assert.deepEqual(problems, []);

  await page.locator('[data-node=node-2]', { hasText: 'down' }).waitFor();
  await page.getByRole('button', { name: 'Play' }).click();
  await page.locator('[data-node=node-2]', { hasNotText: 'down' }).waitFor();
  await page.getByRole('button', { name: 'End', exact: true }).click();

  await page.getByRole('link', { name: 'Changes' }).click();
  await page.getByLabel('Filter by text').pressSequentially('deployment worker');
  await page
    .locator('.writes a', { hasText: /^default\/worker$/ })
    .first()
    .click();
  await page.getByRole('region', { name: 'YAML' }).getByText('image: worker:1').waitFor();
  await page.goBack();
  assert.equal(await page.getByLabel('Filter by text').inputValue(), 'deployment worker');

  // On a phone, the time bar must not cover the end of the page.
  await page.setViewportSize({ width: 390, height: 720 });
  await page.evaluate('scrollTo(0, document.body.scrollHeight)');
  const [list, bar] = [
    await page.locator('.writes').boundingBox(),
    await page.locator('.time').boundingBox(),
  ];
  assert.ok(list !== null && bar !== null && list.y + list.height <= bar.y, JSON.stringify([list, bar]));

  await page.getByRole('link', { name: 'Logs' }).click();
  await page.getByRole('heading', { name: 'Logs' }).waitFor();
  assert.deepEqual(problems, []);
});
