// needs: machine
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually } from '@kubelab/component-base/testing';
import type { Browser, Page } from 'playwright-core';
import { findBrowser, launchBrowser, openPage, signIn } from '../support/browser.ts';
import { crowd } from '../support/crowd.ts';
import { editorText } from '../support/editor.ts';
import { TestLab } from '../support/lab.ts';
import type { Node, Pod } from '../support/objects.ts';

/**
 * Tests the dashboard in a real browser, with hollow nodes. Tests that need containers are in
 * `lab.smoke.test.ts`.
 */
const browserPath = findBrowser();
const WAIT_MS = 60_000;
const PHONE = { width: 390, height: 844 };

suite('the dashboard', {
  skip: browserPath === undefined ? 'no Chromium on PATH' : false,
  timeout: 30 * 60_000,
}, () => {
  const lab = new TestLab('page');
  let browser: Browser;
  let page: Page;
  const problems: string[] = [];
  const go = (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
  const see = (what: string) => page.waitForSelector(what, { timeout: WAIT_MS });
  const soon = (what: string, check: () => unknown) => eventually(what, async () => check(), WAIT_MS, 200);
  const web = () =>
    lab.json<{
      spec: {
        replicas: number;
        template: { metadata: { annotations?: object }; spec: { containers: { image: string }[] } };
      };
    }>(['get', 'deployment', 'web']);
  const podsOn = async (node: string) =>
    (await lab.json<{ items: Pod[] }>(['get', 'pods'])).items.filter(
      ({ spec, metadata }) => spec.nodeName === node && metadata.deletionTimestamp === undefined,
    ).length;

  before(async () => {
    await lab.ok(['up', '--driver', 'hollow', '--nodes', '2', '--etcd', '1', '--apiservers', '1'], {
      timeoutMs: 240_000,
    });
    await lab.kubectlOk(['create', 'deployment', 'web', '--image=web:1', '--replicas=4']);
    await lab.kubectlOk(['rollout', 'status', 'deployment/web', '--timeout=120s']);
    browser = await launchBrowser(browserPath ?? '');
    page = await openPage(browser, (await lab.ok(['open'])).trim());
    page.setDefaultTimeout(WAIT_MS);
    page.on('pageerror', (error) => problems.push(error.message));
  });
  after(async () => {
    await browser?.close();
    await lab.remove();
  });

  test('the editor opens even if its first API requests fail', async (t) => {
    t.after(async () => {
      await page.unrouteAll();
      await page.evaluate(`location.hash = '#/board'`);
    });
    const seen = new Map<string, number>();
    await page.route(/\/k8s\/apis\/apps\/v1(\/namespaces\/default\/deployments\/web)?$/, async (route) => {
      const key = `${route.request().url()} ${route.request().headers()['accept']}`;
      const count = (seen.get(key) ?? 0) + 1;
      seen.set(key, count);
      if (count === 1) await route.abort();
      else if (count === 2) await route.fulfill({ status: 503, body: 'unavailable' });
      else await route.continue();
    });
    await page.evaluate(`location.hash = '#/objects/apps/v1/deployments/default/web?tab=yaml'`);
    assert.match(await editorText(page), /replicas: 4/);
    assert.equal(await page.locator('.objects .notice').count(), 0);
    assert.equal(seen.size, 3, 'discovery, the object and its YAML');
  });

  test('a node can be cordoned, drained and uncordoned with the keyboard alone', async () => {
    const choose = async (entry: string) => {
      await page.getByLabel('More actions for node-1').focus();
      await page.keyboard.press('Enter');
      const focused = () => page.evaluate<string>('document.activeElement.textContent');
      for (let steps = 0; steps < 12 && (await focused()) !== entry; steps++)
        await page.keyboard.press('ArrowDown');
      assert.equal(await focused(), entry);
      await page.keyboard.press('Enter');
    };
    await choose('Cordon');
    await see('[data-node=node-1] >> text=cordoned');
    const { spec } = await lab.json<Node>(['get', 'node', 'node-1']);
    assert.equal(spec.unschedulable, true);
    await choose('Drain');
    await see('text=node-1 is drained');
    await soon(
      'its pods have moved to another node',
      async () => (await podsOn('node-1')) === 0 && (await podsOn('node-2')) === 4,
    );
    await choose('Uncordon');
    await soon('the node is schedulable again', async () => {
      const node = await lab.json<Node>(['get', 'node', 'node-1']);
      return node.spec.unschedulable !== true;
    });
  });

  test('a Deployment is scaled, restarted, rolled back and deleted', async () => {
    await go('#/objects/apps/v1/deployments/default/web');
    await page.getByLabel('Scale up').click();
    await soon('the Deployment has five desired replicas', async () => (await web()).spec.replicas === 5);
    await page.click('text=Restart');
    await soon(
      'the template has the restart annotation',
      async () => (await web()).spec.template.metadata.annotations !== undefined,
    );
    await lab.kubectlOk(['set', 'image', 'deployment/web', 'web=web:2']);
    await soon('three revisions are there', async () => {
      const { items } = await lab.json<{ items: unknown[] }>(['get', 'replicasets']);
      return items.length === 3;
    });
    await page.click('text=Roll back');
    await page.click('text=Roll back to revision 2');
    await soon('the image is rolled back', async () => {
      const { spec } = await web();
      return spec.template.spec.containers[0]?.image === 'web:1';
    });
    await lab.kubectlOk(['create', 'deployment', 'gone', '--image=web:1']);
    await go('#/objects/apps/v1/deployments/default/gone');
    await page.getByRole('button', { name: 'Delete' }).click();
    await page.getByRole('button', { name: 'Delete gone' }).click();
    await soon('it is gone', async () => (await lab.kubectl(['get', 'deployment', 'gone'])).code !== 0);
  });

  test('user-provided text is escaped, and every view fits a phone screen', async () => {
    const markup = '<img src=x onerror="document.title=1"><b>bold</b>\u0007\u202e';
    const data = { markup, long: 'x'.repeat(200_000) };
    const annotations = { note: markup.repeat(20) };
    const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'hostile', annotations }, data };
    await lab.kubectlOk(['create', '-f', '-'], { input: JSON.stringify(map) });
    // Create a Deployment whose pod cannot be scheduled, because the dashboard shows the full names of such
    // pods.
    const long = `a-workload-${'with-a-long-name-'.repeat(3)}x`;
    await lab.kubectlOk(['create', 'deployment', long, '--image=web:1', '--replicas=0']);
    await lab.kubectlOk(['set', 'resources', `deployment/${long}`, '--requests=cpu=64']);
    await lab.kubectlOk(['scale', `deployment/${long}`, '--replicas=1']);
    const phone = await browser.newPage({
      viewport: PHONE,
      storageState: await page.context().storageState(),
    });
    try {
      for (const hash of [
        'board',
        'objects',
        'objects/-/v1/configmaps/default/hostile',
        'objects/-/v1/configmaps/default/hostile?tab=yaml',
        'objects/apps/v1/deployments/default/web',
        'objects/-/v1/nodes/-/node-1?tab=usage',
        'store',
      ]) {
        await phone.goto(`${new URL(page.url()).origin}/#/${hash}`);
        await phone.reload();
        await phone.waitForSelector('.main h1', { timeout: WAIT_MS });
        await delay(1500);
        const wide = await phone.evaluate<number>('document.documentElement.scrollWidth');
        assert.ok(wide <= PHONE.width, `${hash} is ${wide} wide`);
        // The editor puts empty images of its own around control characters.
        assert.equal(
          await phone.locator('.main img:not(.cm-widgetBuffer), .main b:text-is("bold")').count(),
          0,
          hash,
        );
        assert.notEqual(await phone.title(), '1');
      }
    } finally {
      await phone.close();
      await lab.kubectlOk(['delete', 'deployment', long]);
    }
  });

  test('a pasted token is used with its own permissions, and forbidden requests show an error', async () => {
    await lab.kubectlOk(['create', 'serviceaccount', 'reader']);
    const role = ['create', 'rolebinding', 'reader', '--clusterrole=view', '--serviceaccount=default:reader'];
    await lab.kubectlOk(role);
    const token = (await lab.kubectlOk(['create', 'token', 'reader'])).trim();
    await signIn(page, token);
    await see('text=default:reader');
    await go('#/board');
    await see('text=/cannot list resource "nodes"/');
    await go('#/objects/apps/v1/deployments/default/web');
    await see('[aria-label=Replicas]');
    assert.equal(await page.getByLabel('Scale up').count(), 0);
    assert.equal(await page.locator('.lab-notice').count(), 0);

    await page.getByLabel('Current user').click();
    await page.click('text=Use a token');
    await page.getByLabel('Token', { exact: true }).fill('not-a-token');
    await page.keyboard.press('Enter');
    await see('text=The API server does not accept this token');
    await page.keyboard.press('Escape');

    await lab.kubectlOk(['delete', 'serviceaccount', 'reader']);
    await see('.lab-notice >> text=The API server rejected this token');
    await signIn(page, undefined);
    await see('text=Administrator');
    await go('#/board');
    await see('[data-node=node-1]');
  });

  test('when the only scheduler is killed, the CLI and the dashboard report that no other scheduler can take over', async () => {
    await go('#/board');
    const text = await lab.ok(['kill', 'scheduler-1', '--watch']);
    assert.match(text, /New leader elected: not yet\nThere is no other scheduler/);
    await see('text=There is no other scheduler');
    await lab.ok(['start', 'scheduler-1']);
    await see('.watch[data-over=true]');
  });

  test('an unreachable API server, a stopped lab and a missing access key each show a clear message', async () => {
    await go('#/board');
    await lab.ok(['kill', 'apiserver-1']);
    await see('text=/No API server is responding/');
    await lab.ok(['start', 'apiserver-1']);
    await page.waitForSelector('text=/No API server is responding/', { state: 'detached', timeout: WAIT_MS });
    await lab.ok(['stop']);
    await see('text=is not responding');
    await lab.ok(['start'], { timeoutMs: 240_000 });
    await page.waitForSelector('text=is not responding', { state: 'detached', timeout: WAIT_MS });
    await soon(
      'pods are shown again',
      async () => (await page.locator('.node .cell.tone-ready').count()) > 0,
    );
    await page.evaluate('localStorage.clear()');
    await see('text=This browser has no access key for the lab.');
    await see(`text=./kubelab open --name ${lab.name}`);
    await page.goto((await lab.ok(['open'])).trim());
    await see('[data-node]');
    assert.deepEqual(problems, []);
  });

  test('the dashboard stays smooth with 100 nodes and 2,000 pods, and uses at most 5 % of a core', async (t) => {
    // Kill the controller manager, which would otherwise notice that the fake nodes have no Leases.
    await lab.ok(['kill', 'controller-manager-1']);
    const all = await crowd(lab.kubeconfig, 100, 2000);
    await go('#/board');
    await soon('the board shows all pods', async () => (await page.locator('.node .cell').count()) >= 2000);
    const pid = (await lab.status()).members.find(({ name }) => name === 'dashboard-1')?.pid ?? 0;
    const calm = all.stir(10);
    const [cpuBefore, startMs] = [cpuMs(pid), performance.now()];
    const frames = await page.evaluate<number[]>(FRAMES);
    const share = (cpuMs(pid) - cpuBefore) / (performance.now() - startMs);
    calm();
    all.close();
    const sorted = frames.toSorted((a, b) => a - b);
    const median = sorted[sorted.length >> 1] ?? 0;
    t.diagnostic(
      `dashboard: ${(share * 100).toFixed(1)} % of a core; a frame: ${median.toFixed(1)} ms in the median`,
    );
    assert.ok(share <= 0.05, `${share}`);
    assert.ok(median < 50, `${median} ms a frame`);
  });
});

/** Measures the duration of each frame for ten seconds. */
const FRAMES = `new Promise((done) => {
  const times = [];
  let last = performance.now();
  const end = last + 10_000;
  const frame = () => {
    const now = performance.now();
    times.push(now - last);
    last = now;
    if (now < end) requestAnimationFrame(frame);
    else done(times);
  };
  requestAnimationFrame(frame);
})`;

const TICK_MS = 10;

/** Returns the total user and system CPU time of all the process's threads. */
function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}
