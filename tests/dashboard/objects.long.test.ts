/** Tests the dashboard's lists of objects, and the actions on an object's page. */
import assert from 'node:assert/strict';
import { after, afterEach, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import {
  DashboardLab,
  DEFINITIONS,
  definition,
  deployment,
  go,
  NEEDS_BROWSER,
  soon,
} from '../support/dashboard-lab.ts';
import { execute, must, ROOT } from '../support/lab.ts';

const CORE = '/api/v1/namespaces/default';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';

suite("the dashboard's objects", { ...NEEDS_BROWSER, timeout: 20 * 60_000 }, () => {
  const lab = new DashboardLab('objects');
  let page: Page;
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const see = (text: string | RegExp, where = page) => where.getByText(text).first().waitFor();
  const read = async (name: string) => (await lab.api('GET', `${DEPLOYMENTS}/${name}`))?.spec;
  const open = async (name: string, object: object) => {
    await lab.api('POST', DEPLOYMENTS, object);
    await go(page, `objects/apps/v1/deployments/default/${name}`);
    await page.getByRole('heading', { name, level: 1 }).waitFor();
  };
  /** Runs a command that the page shows, as a user who pastes it would. */
  const run = async (within: string) => {
    const command = await page.locator(`${within} .command code`).innerText();
    return must(
      command,
      await execute('sh', ['-c', `cd "$0" && ${command}`, ROOT], { env: { KUBELAB_HOME: lab.home } }),
    );
  };

  before(async () => {
    await lab.up();
    page = await lab.open();
  });
  afterEach(async () => {
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    assert.deepEqual(lab.problems.splice(0), []);
  });
  after(() => lab.remove());

  test('every click on + counts while responses are slow, and the command does the same', async () => {
    await open('clicks', deployment('clicks', 1));
    await page.route(/\/scale$/, (route) => delay(500).then(() => route.continue()));
    await page.getByLabel('Scale up').click({ clickCount: 3, delay: 50 });
    await see('Deployment clicks was scaled to 4.');
    assert.equal((await read('clicks'))?.replicas, 4);

    await lab.api('PATCH', `${DEPLOYMENTS}/clicks`, { spec: { replicas: 0 } });
    await run('.notice.is-done');
    assert.equal((await read('clicks'))?.replicas, 4);
  });

  test('+ does not scale from a number that is out of date', async () => {
    await open('stale', deployment('stale', 1));
    await page.getByLabel('Scale up').waitFor();
    const clicked = Promise.withResolvers<void>();
    await page.route(/deployments\/stale$/, (route) => clicked.promise.then(() => route.continue()));
    await page.waitForRequest(/deployments\/stale$/);
    await lab.api('PATCH', `${DEPLOYMENTS}/stale`, { spec: { replicas: 5 } });
    await page.getByLabel('Scale up').click();
    clicked.resolve();
    await see('was scaled to 5 in the meantime');
    assert.equal((await read('stale'))?.replicas, 5);
  });

  test('the list of revisions is current, and shows what a rollback changes', async () => {
    const withLevel = (value: string) => deployment('roll', 1, { env: [{ name: 'LEVEL', value }] });
    await open('roll', withLevel('1'));
    await click('Roll back');
    await see('There is no earlier revision');
    for (const level of [2, 3]) {
      await lab.api('PATCH', `${DEPLOYMENTS}/roll`, withLevel(String(level)));
      await see(`Roll back to revision ${level - 1}`);
    }

    await soon('revision 2 is first', async () =>
      /^Roll back to revision 2\s+spec\.containers\[web\]\.env\[LEVEL\]\.value: "3" → "2"/.test(
        await page.locator('.revisions').innerText(),
      ),
    );
    await click('Roll back to revision 2');
    await see('rollout undo deployment/roll -n default --to-revision=2');
    assert.match(JSON.stringify(await read('roll')), /"value":"2"/);
  });

  test('a paused Deployment offers Resume instead of Restart', async () => {
    const { metadata, spec } = deployment('paused', 1);
    await open('paused', { metadata, spec: { ...spec, paused: true } });
    await click('Resume');
    await click('Restart');
    await see('Deployment paused is restarting.');
    assert.match(JSON.stringify(await read('paused')), /restartedAt/);
    assert.match(await run('.notice.is-done'), /restarted/);
  });

  test('Delete spares an object that was recreated after the question', async () => {
    await open('twice', deployment('twice', 0));
    await click('Delete');
    await lab.api('DELETE', `${DEPLOYMENTS}/twice`);
    await lab.api('POST', DEPLOYMENTS, deployment('twice', 0));
    await click('Delete twice');
    await see('The new object was not deleted.');
    assert.ok(await read('twice'));
  });

  test('Delete says what else is deleted, and which finalizers it waits for', async () => {
    await go(page, 'objects/-/v1/namespaces/-/default');
    await click('Delete');
    await see('Every object in the namespace is deleted with it');
    await click('Cancel');

    await lab.api('POST', `${CORE}/configmaps`, {
      metadata: { name: 'held', finalizers: ['example.com/keep'] },
    });
    await go(page, 'objects/-/v1/configmaps/default/held');
    await page.getByRole('heading', { name: 'held', level: 1 }).waitFor();
    await click('Delete');
    await click('Delete held');
    await see('It stays until these finalizers are removed: example.com/keep.');
    await lab.api('PATCH', `${CORE}/configmaps/held`, { metadata: { finalizers: null } });
    await see('This ConfigMap has been deleted.');
    assert.equal(await page.getByRole('button', { name: 'Delete', exact: true }).count(), 0);
  });

  test('a custom resource that is named like a built-in kind, with odd conditions, is shown after the workloads', async () => {
    await lab.api('POST', DEFINITIONS, definition('example.com', 'Deployment'));
    const object = { apiVersion: 'example.com/v1', kind: 'Deployment', metadata: { name: 'odd' } };
    const status = { conditions: [{ type: 'Odd' }, null, { status: true, message: {} }] };
    await soon('the kind is served', () =>
      lab.api('POST', '/apis/example.com/v1/namespaces/default/deployments', { ...object, status }),
    );

    await go(page, 'objects/example.com/v1/deployments/default/odd');
    await page.locator('.conditions').getByText('Odd').waitFor();
    assert.deepEqual(await page.locator('.actions button').allInnerTexts(), ['Delete']);
    assert.match(await run('.overview'), /example\.com\/v1/);
    assert.equal(await page.locator('.kinds h2').first().innerText(), 'Workloads');

    await go(page, 'objects/example.com/v1/nothings');
    await see('The cluster has no resource type “nothings”.');
  });

  test('a list that is cut offers the rest, and the namespace is kept for the next kind', async () => {
    await lab.api('POST', '/api/v1/namespaces', { metadata: { name: 'many' } });
    for (let count = 0; count < 210; count++)
      await lab.api('POST', '/api/v1/namespaces/many/secrets', { metadata: { name: `key-${count}` } });

    await go(page, 'objects/-/v1/configmaps');
    await page.getByLabel('Namespace', { exact: true }).selectOption('many');
    await page.getByRole('link', { name: 'Secret', exact: true }).click();
    await click('Show all 210 secrets');
    await see('key-209');
    assert.match(await run('.collection'), /key-209/);
  });

  test('a failed read of the events is not shown as no events', async () => {
    await page.route(/\/events\?fieldSelector/, (route) =>
      route.fulfill({ status: 503, body: 'unavailable' }),
    );
    await open('events', deployment('events', 0));
    await see('The events could not be read: unavailable');
  });

  test('logs name their containers, the terminal opens in the default container, and a single node has no score', async () => {
    const [first, app, side] = ['first', 'app', 'side'].map((name) => ({ name, image: 'any' }));
    const annotations = { 'kubectl.kubernetes.io/default-container': 'side' };
    const { metadata, spec } = deployment('two', 1);
    const matchExpressions = [{ key: 'app', operator: 'In', values: ['two'] }];
    const template = {
      metadata: { ...spec.template.metadata, annotations },
      spec: { initContainers: [first], containers: [app, side] },
    };
    await open('two', { metadata, spec: { selector: { matchExpressions }, template } });
    const labels = (count: number) =>
      soon('each container has a line', async () => {
        const found = await page.locator('.log-box b').allTextContents();
        return found.length === count && found.map((text) => text.trim()).sort();
      });

    await page.getByRole('link', { name: 'Logs' }).click();
    const [pod] = await soon('a pod exists', async () => {
      const pods = await lab.list(`${CORE}/pods?labelSelector=app%3Dtwo`);
      return pods.length > 0 ? pods : undefined;
    });
    const name = pod?.metadata.name;
    assert.deepEqual(await labels(3), [`${name}/app`, `${name}/first`, `${name}/side`]);

    await go(page, `objects/-/v1/pods/default/${name}?tab=logs`);
    await page.getByRole('heading', { name: name ?? '', level: 1 }).waitFor();
    assert.deepEqual(await labels(3), ['app', 'first', 'side']);
    await page.getByRole('link', { name: 'Terminal' }).click();
    await see('-it -c side -- sh');
    await page.getByRole('link', { name: 'Scheduling' }).click();
    await see('which was the only node that fit.');
  });

  test('a token for one namespace opens on it, and is told what it may not do', async (t) => {
    await lab.api('POST', '/api/v1/namespaces', { metadata: { name: 'team' } });
    await lab.api('POST', '/apis/apps/v1/namespaces/team/deployments', deployment('theirs', 1));
    const viewer = await lab.open(await lab.tokenFor('team', 'view'));
    t.after(() => viewer.close());
    const follow = (name: string | RegExp) => viewer.getByRole('link', { name, exact: true }).first().click();

    await follow('Objects');
    await follow(/^theirs-/);
    for (const [tab, text] of [
      ['YAML', 'You may view this Pod, but not change it.'],
      ['Trace', 'does not let this user get'],
      ['Logs', 'no process, no output'],
      ['Terminal', 'You may not open a terminal in this pod.'],
      ['Scheduling', "You may not see the scheduler's scores."],
    ] as const) {
      await follow(tab);
      await see(text, viewer);
      assert.doesNotMatch(await viewer.locator('main').innerText(), /trace buffer|403/);
    }

    await follow('Deployment');
    await follow('theirs');
    await viewer.getByLabel('Replicas').waitFor();
    assert.deepEqual(await viewer.locator('.actions button').allInnerTexts(), []);
    await follow('Secret');
    await see('You may not list secrets in the namespace team.', viewer);
    assert.equal(await viewer.getByRole('link', { name: 'Create' }).count(), 0);
  });
});
