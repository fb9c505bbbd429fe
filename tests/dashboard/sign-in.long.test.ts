import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { findBrowser, launchBrowser } from '../support/browser.ts';
import { TestLab } from '../support/lab.ts';

const browserPath = findBrowser();

test('the printed URL signs in one browser, and no other application receives a credential', {
  skip: browserPath === undefined && 'no Chromium on PATH',
  timeout: 600_000,
}, async (t) => {
  const lab = new TestLab('signin');
  t.after(() => lab.remove());
  const printed = await lab.ok(['up', '--light', '--driver', 'hollow', '--nodes', '1']);
  const url = /http:\S+key=\S+/.exec(printed)?.[0] ?? '';
  const browser = await launchBrowser(browserPath ?? '');
  t.after(() => browser.close());
  const context = await browser.newContext();
  context.setDefaultTimeout(180_000);

  const page = await context.newPage();
  await page.goto(url);
  await page.waitForSelector('[data-node]');
  assert.doesNotMatch(page.url(), /key=/);

  await t.test('a reload and other tabs stay signed in, and get live updates', async () => {
    await page.reload();
    await page.waitForSelector('[data-node]');
    for (const [index, address] of [new URL(url).origin, url].entries()) {
      await using tab = await context.newPage();
      await tab.goto(address);
      await tab.waitForSelector('[data-node]');
      await lab.kubectlOk(['run', `web-${index}`, '--image=nginx']);
      await tab.locator('[data-node=node-1] .cell.tone-ready').nth(index).waitFor();
    }
  });

  await t.test('the URL does not work in another browser, even after a restart', async () => {
    await lab.ok(['stop']);
    await lab.ok(['start']);

    await using other = await browser.newPage();
    assert.equal((await other.goto(url))?.status(), 403);
    await other.getByText('works only once').waitFor();
    await page.reload();
    await page.waitForSelector('[data-node]');
  });

  await t.test('an application on another port gets neither a cookie nor the session', async () => {
    const received: IncomingHttpHeaders[] = [];
    await using application = createServer((request, response) => {
      received.push(request.headers);
      response.writeHead(200, { 'content-type': 'text/html', connection: 'close' }).end('hello');
    });
    await once(application.listen(0, '127.0.0.1'), 'listening');

    await page.goto(`http://127.0.0.1:${(application.address() as AddressInfo).port}/`);
    assert.equal(await page.evaluate('localStorage.length'), 0);
    assert.deepEqual(await context.cookies(), []);
    assert.doesNotMatch(JSON.stringify(received), /cookie|session/);
    await context.close();
  });
});
