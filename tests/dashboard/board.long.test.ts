// needs: machine
/** Tests that the board, the stopwatch, the time bar and the etcd view agree with the cluster. */
import assert from 'node:assert/strict';
import { after, afterEach, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually } from '@kubelab/component-base/testing';
import type { Browser, Page } from 'playwright-core';
import { findBrowser, launchBrowser, openPage, signIn } from '../support/browser.ts';
import { TestLab } from '../support/lab.ts';
import type { Node, Pod } from '../support/objects.ts';

const browserPath = findBrowser();
const WAIT_MS = 60_000;

suite('the board', { skip: browserPath === undefined && 'no Chromium on PATH', timeout: 30 * 60_000 }, () => {
  const lab = new TestLab('board');
  let browser: Browser;
  let page: Page;
  const errors: string[] = [];
  const go = (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const choose = async (member: string, action: string) => {
    await page.getByLabel(new RegExp(`ctions for ${member}$`)).click();
    await page.getByRole('menuitem', { name: action, exact: true }).click();
  };
  const podsOn = async (node: string) =>
    (await lab.json<{ items: Pod[] }>(['get', 'pods', `--field-selector=spec.nodeName=${node}`])).items.map(
      ({ metadata }) => metadata.name,
    );
  const shownStages = () => page.locator('.watch .stage.is-done > :is(span, time)').allTextContents();
  /** Starts the node if necessary, and gives it all pods of the Deployment. */
  const fill = async (node: string, other: string) => {
    await lab.ok(['start', node]);
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'node', '--all', '--timeout=60s']);
    await lab.kubectlOk(['uncordon', node]);
    await lab.kubectlOk(['drain', other, '--ignore-daemonsets']);
    await page.locator(`[data-node=${node}] .cell.tone-ready`).nth(1).waitFor();
    await lab.kubectlOk(['uncordon', other]);
  };
  const tokenOf = async (name: string, grant: readonly string[]) => {
    await lab.kubectlOk(['create', 'serviceaccount', name]);
    await lab.kubectlOk(['create', ...grant, `--serviceaccount=default:${name}`]);
    return (await lab.kubectlOk(['create', 'token', name])).trim();
  };

  before(async () => {
    const size = ['--nodes', '2', '--etcd', '3', '--apiservers', '1'];
    await lab.ok(['up', '--driver', 'hollow', ...size], { timeoutMs: 240_000 });
    await lab.kubectlOk(['create', 'deployment', 'web', '--image=web:1', '--replicas=2']);
    browser = await launchBrowser(browserPath ?? '');
    page = await openPage(browser, (await lab.ok(['open'])).trim());
    page.setDefaultTimeout(WAIT_MS);
    page.on('pageerror', (error) => errors.push(error.message));
  });
  afterEach(async () => {
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    await go('#/board');
    assert.deepEqual(errors.splice(0), []);
  });
  after(async () => {
    await browser?.close();
    await lab.remove();
  });

  test('a drain names the pods that it would lose, and asks', async () => {
    await lab.kubectlOk(['run', 'sleeper', '--image=web:1', '--overrides={"spec":{"nodeName":"node-1"}}']);
    await choose('node-1', 'Drain');
    await see('default/sleeper has no controller to recreate it');
    await see(`./kubelab kubectl --name ${lab.name} drain node-1 --ignore-daemonsets --force`);
    await button('Cancel').click();
    assert.notEqual((await lab.json<Node>(['get', 'node', 'node-1'])).spec.unschedulable, true);
    const { code, stderr } = await lab.kubelab(['remove', 'node-1']);
    assert.notEqual(code, 0);
    assert.match(stderr, /default\/sleeper has no controller.*--delete-data/s);

    await choose('node-1', 'Drain');
    await button('Drain anyway').click();
    await page.locator('.notice.is-done', { hasText: 'node-1 is drained' }).waitFor();
    assert.deepEqual(await podsOn('node-1'), []);
  });

  test('a blocked drain names the budget, and an uncordon cancels it', async () => {
    await fill('node-1', 'node-2');
    await lab.kubectlOk(['create', 'pdb', 'keep', '--selector=app=web', '--min-available=2']);
    const pods = await podsOn('node-1');
    for (const uncordon of [
      () => choose('node-1', 'Uncordon'),
      () => lab.kubectlOk(['uncordon', 'node-1']),
    ]) {
      await choose('node-1', 'Drain');
      await see(/The drain of node-1 is blocked.*budget keep/);
      await uncordon();
      await page.locator('.drain-notice').waitFor({ state: 'detached' });
    }

    await lab.kubectlOk(['delete', 'pdb', 'keep']);
    await delay(2500);
    assert.deepEqual(await podsOn('node-1'), pods);
  });

  test('an undone fault stops its stopwatch, and every tab shows the next one as --watch does', async (t) => {
    t.after(() => lab.ok(['start', 'node-1']));
    await fill('node-1', 'node-2');
    await choose('node-1', 'Pause');
    await choose('node-1', 'Resume');
    await page.locator('.watch[data-over=true]').waitFor();

    await fill('node-1', 'node-2');
    await go('#/store');
    const printed = await lab.ok(['kill', 'node-1', '--watch']);
    await delay(2000);
    await go('#/board');
    await page.locator('.watch[data-over=true]', { hasText: 'node-1 killed' }).waitFor();
    const stages = [...printed.matchAll(/^ {2}(.+?) +([\d.]+ m?s)/gm)].flatMap((match) => match.slice(1));
    assert.equal(stages.length, 2 * 7, printed);
    assert.deepEqual(await shownStages(), stages);

    await page.reload();
    await page.locator('.watch').waitFor();
    assert.deepEqual(await shownStages(), stages);
  });

  test('a fault that is rejected starts no stopwatch', async () => {
    await page.getByLabel('Close the stopwatch').click();
    await page.route('**/members/node-2/kill', (route) =>
      route.fulfill({ status: 403, json: { message: 'not you' } }),
    );
    await page.locator('[data-node=node-2]').getByText('Kill').click();
    await see('not you');
    assert.equal(await page.locator('.watch').count(), 0);
  });

  test('the time bar keeps its size and the latest choice, and every change can be reached', async () => {
    await lab.kubectlOk(['create', 'ingress', 'old', '--rule=/=web:80']);
    await delay(4000);
    const slider = page.getByLabel('Point in time');
    const width = (await slider.boundingBox())?.width;
    await slider.press('ArrowLeft');
    await see(/revision \d+/);
    assert.equal((await slider.boundingBox())?.width, width);

    const items = Array.from({ length: 210 }, (_, i) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: `c${i}` },
    }));
    await lab.kubectlOk(['create', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    });
    await lab.kubectlOk(['delete', 'ingress', 'old']);
    await button('Show changes since').click();
    await page.locator('.changes .is-removed', { hasText: 'Ingress default/old' }).waitFor();
    await page.getByRole('button', { name: /Show all \d+ changes/ }).click();
    await page.locator('.changes li', { hasText: 'ConfigMap' }).nth(209).waitFor();

    const held = Promise.withResolvers<void>();
    await page.route('**/kube-node-lease/leases', (route) => held.promise.then(() => route.continue()));
    await Promise.all([page.waitForRequest('**/kube-node-lease/leases'), slider.press('ArrowLeft')]);
    await button('Live').click();
    held.resolve();
    await delay(2000);
    assert.equal(await page.locator('.time-shown').textContent(), 'now');
  });

  test('a token is offered only what it may do, and a forbidden read is not an outage', async (t) => {
    t.after(() => signIn(page, undefined));
    await lab.kubectlOk(['create', 'clusterrole', 'nodes', '--verb=list,watch', '--resource=nodes']);
    await signIn(page, await tokenOf('nodes', ['clusterrolebinding', 'nodes', '--clusterrole=nodes']));
    await see(/cannot list resource "pods"/);
    assert.equal(await page.locator('[data-node]').count(), 2);
    assert.equal(await page.locator('.node .acts button, .cells-empty, .lab-notice, .time').count(), 0);

    await go('#/store');
    await see('This token is not allowed to see etcd.');
    await go('#/objects/100%');
    await page.getByRole('navigation', { name: 'Main navigation' }).waitFor();
  });

  test('a token that loses its permissions in the past can return to the present', async (t) => {
    t.after(() => signIn(page, undefined));
    await signIn(page, await tokenOf('past', ['clusterrolebinding', 'past', '--clusterrole=cluster-admin']));
    await go('#/');
    await page.getByLabel('Point in time').press('ArrowLeft');
    await page.locator('.time-shown', { hasText: 'revision' }).waitFor();

    await lab.kubectlOk(['delete', 'clusterrolebinding', 'past']);
    await button('Go back here').waitFor({ state: 'detached', timeout: WAIT_MS });
    await button('Live').click();
    await page.locator('.time').waitFor({ state: 'detached', timeout: WAIT_MS });
  });

  test('the board and the etcd view report a member that is cut off, a new leader and a lost quorum', async () => {
    const leader =
      (await lab.status()).members.find(({ kind, role }) => kind === 'etcd' && role === 'leader')?.name ?? '';
    assert.match(await lab.ok(['cut', leader, '--watch']), /New leader elected +[\d.]+ m?s +etcd-\d/);
    await go('#/store');
    await see('This member is cut off.');

    const other = leader === 'etcd-1' ? 'etcd-2' : 'etcd-1';
    await go('#/board');
    await choose(other, 'Kill');
    await see('etcd has lost its quorum.');
    assert.equal(await page.locator('.is-old [data-node]').count(), 2);

    await go('#/objects');
    await page.locator('.lab-notice', { hasText: 'etcd has lost its quorum.' }).waitFor();

    await go('#/board');
    await page.reload();
    await choose(other, 'Start');
    await choose(leader, 'Reconnect');
    await see('Two nodes, all ready.');
  });

  test('before the dashboard is killed, it says how to start it again', async () => {
    const command = `./kubelab start dashboard-1 --name ${lab.name}`;
    await choose('dashboard-1', 'Kill');
    await page.getByRole('dialog').getByText(command).waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Kill' }).click();
    await page.locator('.lab-notice').getByText(command).waitFor();
    await see('The lab is not responding.');
    assert.equal(await page.locator('.notice:not(.is-done)').count(), 1);

    await lab.ok(['start', 'dashboard-1']);
    await eventually(
      'the board is current',
      async () => (await page.locator('.is-old, .lab-notice').count()) === 0,
      WAIT_MS,
    );
  });
});
