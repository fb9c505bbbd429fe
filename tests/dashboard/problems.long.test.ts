import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { must } from '@kubelab/component-base';
import type { Browser, Page } from 'playwright-core';
import { findBrowser, launchBrowser, openPage } from '../support/browser.ts';
import { TestLab } from '../support/lab.ts';
import { lessonsUnavailable } from '../support/lessons.ts';
import { BROKEN_OBJECTS, expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';

// The tests break applications on purpose.
expectWarnings(FAILING_PODS, BROKEN_OBJECTS, /"msg":"plugin\/errors: /);

const MARKUP = '<img src=x onerror=alert(1)> `id`';
const skip = findBrowser() === undefined ? 'no Chromium on PATH' : await lessonsUnavailable();

/**
 * Repairs the application of the lesson `troubleshooting`. Set `KUBELAB_TEST_SCREENSHOTS` to a folder to see
 * it.
 */
suite('problems and request paths in the dashboard', { skip }, () => {
  const lab = new TestLab('problems');
  lab.leavesFaults = true;
  let browser: Browser;
  let page: Page;
  before(async () => {
    browser = await launchBrowser(must(findBrowser()));
    const shown = await lab.ok(['learn', '--driver', 'netns', 'troubleshooting'], { timeoutMs: 400_000 });
    page = await openPage(browser, must(/http:\S+key=\S+/.exec(shown))[0], {
      viewport: { width: 1500, height: 1300 },
    });
    page.setDefaultTimeout(120_000);
  });
  after(async () => {
    await browser.close();
    await lab.remove();
  });

  const inLesson = (line: string) => lab.ok(['learn', 'shell', '--', 'bash', '-c', line]);
  const go = (route: string) => page.evaluate(`location.hash = '#/${route}'`);
  const problems = () => page.getByRole('region', { name: 'Problems' });
  async function screenshot(name: string): Promise<void> {
    const folder = process.env.KUBELAB_TEST_SCREENSHOTS;
    if (folder) await page.screenshot({ path: join(folder, `${name}.png`) });
  }
  async function follow(to: string): Promise<void> {
    await page.getByLabel('From this pod to').fill(to);
    await page.keyboard.press('Enter');
  }

  test('the board lists each crash once, quotes its log as text, and links to the object', async () => {
    await inLesson(
      `kubectl run noisy --image=localhost/kubelab-toolbox:1 -- sh -c 'echo "$0"; exit 1' '${MARKUP}'`,
    );
    for (const text of ['CURRENCY must be EUR or USD', MARKUP])
      await page.locator('.problem', { hasText: text }).locator('summary').click();
    await page.locator('.quoted-log', { hasText: MARKUP }).waitFor();
    await screenshot('problems');
    assert.equal(await page.locator('.problem').count(), 2);
    assert.equal(await problems().locator('img, .quoted-log *').count(), 0);
    await problems().getByRole('link', { name: 'Pod default/noisy' }).click();
    await page.locator('.explanation .quoted-log', { hasText: MARKUP }).waitFor();
    await go('objects/-/v1/namespaces/-/default');
    await page.locator('.problem', { hasText: 'Deployment default/api' }).waitFor();
    assert.match(await inLesson('kubelab why'), /CURRENCY must be/);
    await inLesson('kubectl delete pod noisy && kubectl set env deployment/api CURRENCY=EUR');
  });

  test("a pod's page marks the step at which a request fails, and follows the repair", async () => {
    await go('objects/-/v1/pods/default/client');
    await page.getByRole('link', { name: 'Request', exact: true }).click();
    await follow('http://[');
    await page.locator('.request .notice.is-bad').waitFor();
    await follow('http://api');
    await page.locator('.request-steps .is-failed', { hasText: /Socket.*127\.0\.0\.1:8080/ }).waitFor();
    await page.locator('.request-steps .is-ok', { hasText: 'api.default.svc' }).waitFor();
    await screenshot('request');
    assert.match(await inLesson('kubelab why pod/client --to http://api'), /127\.0\.0\.1:8080/);
    await inLesson('kubectl set env deployment/api HOST=0.0.0.0');
    await page.locator('.request-steps .is-ok', { hasText: 'Socket' }).waitFor();
  });

  test("the advice of why can-i repairs the lesson's last fault, and the board is clear", async () => {
    const answer = await inLesson(
      'kubelab why can-i get configmap/prices --as=system:serviceaccount:default:api',
    );
    assert.match(answer, /lacks "prices" in resourceNames/);
    await inLesson(must(answer.split('`')[1]));
    assert.match(await inLesson('kubectl exec client -- wget -qO- http://api'), /^Tea costs 3 EUR/);
    await go('');
    await problems().getByText('Kubernetes reports no problem in the cluster.').waitFor();
  });

  test('a hidden board does not scan; a visible one reports failed reads and ignores a fast browser clock', async () => {
    await page.clock.install();
    await page.addInitScript("Object.defineProperty(document, 'hidden', { get: () => !window.isShown })");
    let scanCount = 0;
    await page.route(
      '**/rolebindings*',
      (route) => (scanCount++, route.fulfill({ status: 500, body: 'broken' })),
    );
    await page.reload();
    scanCount = 0;
    await problems().getByText('Examining').waitFor();
    await page.clock.fastForward(70_000);
    await inLesson('true');
    assert.equal(scanCount, 0);
    await page.evaluate('window.isShown = true');
    await problems().getByText('What could not be read').click();
    await problems().getByText('cannot read rolebindings: broken').waitFor();
    await problems()
      .getByText(/^Kubernetes reports no problem.*could not be fully examined/)
      .waitFor();
  });
});
