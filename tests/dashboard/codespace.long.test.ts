import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { must } from '@kubelab/component-base';
import type { Browser } from 'playwright-core';
import { findBrowser, launchBrowser } from '../support/browser.ts';
import { startCodespaceProxy } from '../support/codespace-proxy.ts';
import { TestLab } from '../support/lab.ts';
import { lessonsUnavailable } from '../support/lessons.ts';

const withoutContainers = await lessonsUnavailable();

suite('behind an HTTPS proxy like that of Codespaces', {
  skip: findBrowser() === undefined && 'no Chromium on PATH',
}, () => {
  let browser: Browser;
  let proxy: Awaited<ReturnType<typeof startCodespaceProxy>>;
  before(async () => {
    proxy = await startCodespaceProxy();
    browser = await launchBrowser(must(findBrowser()));
  });
  after(async () => {
    await browser.close();
    proxy.close();
  });

  async function printedUrl(lab: TestLab, ...words: string[]): Promise<string> {
    const url = /\S+\?key=\S+/.exec(await lab.ok(words, { env: proxy.env, timeoutMs: 400_000 }))?.[0] ?? '';
    assert.match(url, /^https:\/\/class-\d+\.codespaces\.localhost:/);
    return url;
  }

  async function visit(url: string, scheme: string) {
    proxy.scheme = scheme;
    const context = await browser.newContext({ ignoreHTTPSErrors: true });
    context.setDefaultTimeout(300_000);
    const page = await context.newPage();
    await page.goto(url);
    await page.waitForSelector('[data-node]');
    return page;
  }

  suite('the dashboard', () => {
    const lab = new TestLab('proxied');
    before(() => printedUrl(lab, 'up', '--light', '--driver', 'hollow', '--nodes', '1'));
    const newUrl = () => printedUrl(lab, 'open');
    after(() => lab.remove());

    for (const scheme of ['http', 'https']) {
      test(`writes and live updates work if the origin becomes ${scheme}://localhost`, async () => {
        await using page = await visit(await newUrl(), scheme);
        const frame = page.waitForEvent('websocket').then((socket) => socket.waitForEvent('framereceived'));
        await page.reload();
        await page.getByRole('button', { name: 'Start the demo' }).click();
        await Promise.all([frame, page.getByText('The demo is running.').waitFor()]);
        await lab.ok(['demo', '--remove']);
      });
    }

    test('the demo starts even if the browser cancels one of its writes', async () => {
      await using page = await visit(await newUrl(), 'https');
      let attempts = 0;
      await page.route(/\/deployments\/front\?fieldManager=/, (route) =>
        attempts++ === 0 ? route.abort() : route.continue(),
      );
      await page.getByRole('button', { name: 'Start the demo' }).click();
      await page.getByText('The demo is running.').waitFor();
      assert.equal(attempts, 2);
    });

    test('DASH-2 a page of another Codespace can neither write nor connect', async () => {
      await using page = await visit(await newUrl(), 'https');
      const { host } = new URL(page.url());
      await page.goto(proxy.foreignUrl);
      const [response] = await Promise.all([
        page.waitForResponse(/session$/),
        page.evaluate(`document.body.innerHTML = '<form method="post" action="https://${host}/session">';
          document.forms[0].submit()`),
      ]);
      assert.equal(response.status(), 403);
      await page.waitForURL(/session$/);
      await page.goto(proxy.foreignUrl);
      const [message] = await Promise.all([
        page.waitForEvent('console', (each) => each.text().includes('WebSocket')),
        page.evaluate(`void new WebSocket('wss://${host}/channel')`),
      ]);
      assert.match(message.text(), /response code: 403/);
    });

    test('kubelab trace still reaches the dashboard on loopback', async () => {
      assert.doesNotMatch(await lab.ok(['trace', 'ns/kubelab-demo'], { env: proxy.env }), /not responding/);
    });
  });

  test("a lesson's terminal runs commands", { skip: withoutContainers }, async (t) => {
    const lab = new TestLab('class');
    t.after(() => lab.remove());
    // Each URL signs in only once.
    const urls = {
      http: await printedUrl(lab, 'learn', '--driver', 'netns', 'pods'),
      https: await printedUrl(lab, 'open'),
    };
    for (const [scheme, url] of Object.entries(urls)) {
      await using page = await visit(url, scheme);
      const terminal = page.locator('.lesson-dock .xterm');
      await terminal.getByText('controlplane:').first().waitFor();
      await terminal.click();
      await page.keyboard.type(`echo ${scheme} $(kubectl get node node01 -o name)\n`);
      await terminal.getByText(`${scheme} node/node01`).first().waitFor();
    }
  });
});
