import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually, longTest, test } from '@kubelab/component-base/testing';
import type { Browser, Page } from 'playwright-core';
import { probeNetns } from '../packages/lab/src/drivers/netns/probe.ts';
import { AgingLab, HOUR, NO_FAKETIME } from './support/aging-lab.ts';
import { findBrowser, launchBrowser, openPage } from './support/browser.ts';
import { editorText, editText } from './support/editor.ts';
import { checkGarbageCollection } from './support/garbage-collection.ts';
import { installedKubectls, TestLab } from './support/lab.ts';
import type { Pod } from './support/objects.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from './support/test-image.ts';

/**
 * Smoke test on the only full lab that `npm test` starts. It covers containers, kubectl, killing a node, and
 * the dashboard in a browser. The lab uses the `netns` driver, which needs no node image. Where that driver
 * cannot run, the lab has hollow nodes, and the tests that need containers are skipped.
 */
const kubectl = [...installedKubectls(['1.33', '1.32', '1.31', '1.30']).values()][0];
const busybox = findBusybox();
const browserPath = findBrowser();
const netns = await probeNetns();

const whyHollow = netns.ok ? busybox === undefined && 'no static busybox is installed' : netns.why;
const needsContainers = { skip: whyHollow !== false && `the lab has hollow nodes (${whyHollow})` };
const UP = [
  'up',
  `--driver=${whyHollow === false ? 'netns' : 'hollow'}`,
  '--yes',
  '--etcd=1',
  '--apiservers=1',
];

function unavailable(): string | false {
  if (browserPath === undefined) return 'no Chromium on PATH; set KUBELAB_BROWSER to use another browser';
  if (kubectl === undefined) return 'no kubectl is installed';
  return false;
}

/**
 * The timeout is long, because an action that is quick on an idle machine may take a minute on a busy one.
 */
const WAIT_MS = 60_000;
const soon = <T>(what: string, check: () => Promise<T>) => eventually(what, check, WAIT_MS, 100);

function sorted(names: readonly string[]): string {
  return names.toSorted((a, b) => a.localeCompare(b)).join(' ');
}

suite('a lab with kubectl and the dashboard', { skip: unavailable(), timeout: 600_000 }, () => {
  const lab = new TestLab('smoke');
  lab.kubectlPath = kubectl ?? 'kubectl';
  let browser: Browser | undefined;
  let page: Page;
  const problems: string[] = [];
  const go = (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
  const pods = async () => (await lab.json<{ items: Pod[] }>(['get', 'pods', '-l', 'app=web'])).items;

  /** A later test may evict a pod that has no controller, and `why` would then report that it is lost. */
  const removeBarePod = (name: string) => lab.kubectlOk(['delete', 'pod', name, '--now']);

  /**
   * Waits until all nodes are back. This is the slowest step, because a restarted node has to start its
   * container engine.
   */
  const allNodesBack = () =>
    eventually(
      'all nodes are back',
      async () => (await page.locator('.node.is-silent').count()) === 0,
      3 * WAIT_MS,
    );

  before(async () => {
    await lab.ok(UP, { timeoutMs: 240_000 });
    if (whyHollow === false) {
      const archive = join(lab.home, 'web.tar');
      await writeTestImage(archive, busybox ?? '');
      await lab.ok(['load', archive]);
    }
    await lab.kubectlOk(['create', 'deployment', 'web', `--image=${TEST_IMAGE}`, '--replicas=6']);
    await lab.kubectlOk(['expose', 'deployment', 'web', '--port=80', '--target-port=8080']);
    await lab.kubectlOk(['rollout', 'status', 'deployment/web', '--timeout=120s']);
    browser = await launchBrowser(browserPath ?? '');
    page = await openPage(browser, (await lab.ok(['open'])).trim());
    page.setDefaultTimeout(WAIT_MS);
    page.on('pageerror', (error) => problems.push(error.message));
    page.on('console', (message) => {
      if (message.type() === 'error' && message.text().includes('Content Security Policy'))
        problems.push(message.text());
    });
  });
  after(async () => {
    await browser?.close();
    await lab.remove();
  });

  test('a command run with kubectl exec can reach the Service by name', needsContainers, async () => {
    const names = new Set((await pods()).map(({ metadata }) => metadata.name));
    const request = [
      'exec',
      'deployment/web',
      '--',
      'timeout',
      '3',
      'wget',
      '-qO-',
      'http://web/cgi-bin/who',
    ];
    await soon('a pod of the Service answers', async () =>
      names.has((await lab.kubectl(request)).stdout.split(' ')[0] ?? ''),
    );
  });

  test("the Deployment's trace is shown as a waterfall, with the source file of each step", async () => {
    await go('#/objects/apps/v1/deployments/default/web?tab=trace');
    const sandboxes = page.locator('.waterfall li', { hasText: 'creates the sandbox' });
    await soon('six sandboxes are shown', async () => (await sandboxes.count()) === 6);
    assert.match(await sandboxes.first().innerText(), /packages\/kubelet\/src\/pods\/run-sandbox\.ts/);
    const [first, later] = [
      await page.locator('.waterfall .bar').first().boundingBox(),
      await sandboxes.first().locator('.bar').boundingBox(),
    ];
    assert.ok((later?.x ?? 0) > (first?.x ?? Infinity));
    await page.locator('.waterfall li', { hasText: 'binds pod' }).first().locator('a').click();
    await soon('only that pod is followed', async () => (await sandboxes.count()) === 1);
    await go('#/board');
  });

  test('killing a node in the dashboard replaces its pods, and the dashboard shows how long each recovery stage took', async (t) => {
    await soon(
      'six pods are on the board',
      async () => (await page.locator('.node .cell.tone-ready').count()) === 6,
    );
    const counts = await page
      .locator('.node')
      .evaluateAll((nodes) =>
        nodes.map(
          (node) => [node.getAttribute('data-node') ?? '', node.querySelectorAll('.cell').length] as const,
        ),
      );
    const [fullest = ''] = counts.toSorted((a, b) => b[1] - a[1])[0] ?? [];
    await page.click(`[data-node=${fullest}] >> text=Kill`);
    await page.waitForSelector('.watch[data-over=true]', { timeout: 2 * WAIT_MS });
    const stages = await page.locator('.stage').allInnerTexts();
    t.diagnostic(stages.map((stage) => stage.replaceAll('\n', ' ')).join(' · '));
    assert.equal(stages.length, 8);
    for (const stage of stages) assert.match(stage, /\d(\.\d)? m?s$/);
    const ready = page.locator(`.node:not([data-node=${fullest}]) .cell.tone-ready`);
    await soon('six pods are ready elsewhere', async () => (await ready.count()) === 6);
    await page.click(`[data-node=${fullest}] >> text=Start`);
    await allNodesBack();
  });

  const editReplicas = (count: number) => editText(page, /^ {2}replicas: .*/m, `  replicas: ${count}`);

  longTest(
    "an invalid value in a Deployment is rejected, and the server's message points to its line",
    async () => {
      await go('#/objects/apps/v1/deployments/default/web?tab=yaml');
      const text = await editReplicas(-1);
      const line = text.split('\n').indexOf('  replicas: -1') + 1;
      assert.ok(line > 0, text);
      await page.click('text=Dry run');
      const problem = await page.locator('.editor-problem').innerText();
      assert.match(
        problem,
        new RegExp(`Line ${line}[\\s\\S]*spec.replicas: .*must be greater than or equal to 0`),
      );
      await editReplicas(5);
      await page.click('text=Save');
      await page.waitForSelector('text=Saved.');
      await soon('five pods are left', async () => {
        const list = await pods();
        return list.filter(({ metadata }) => metadata.deletionTimestamp === undefined).length === 5;
      });
    },
  );

  longTest(
    "the dashboard's YAML editor merges concurrent changes, and asks which value to keep on a conflict",
    async () => {
      await go('#/objects/apps/v1/deployments/default/web?tab=yaml');
      await soon('the editor shows the current object', async () =>
        (await editorText(page)).includes('  replicas: 5'),
      );
      await editReplicas(6);
      await lab.kubectlOk(['annotate', 'deployment', 'web', 'team=night']);
      await page.click('text=Dry run');
      await page.waitForSelector('text=Dry run succeeded.');
      await lab.kubectlOk(['scale', 'deployment', 'web', '--replicas=4']);
      await page.click('text=Save');
      const clash = await page.locator('.editor-clash').innerText();
      assert.match(clash, /spec\.replicas was changed to 4; your value is 6/);
      await page.click('text=Keep mine');
      await page.waitForSelector('text=Saved.');
      const { metadata, spec } = await lab.json<{
        metadata: { annotations: Record<string, string> };
        spec: { replicas: number };
      }>(['get', 'deployment', 'web']);
      assert.equal(spec.replicas, 6);
      assert.equal(metadata.annotations.team, 'night');
    },
  );

  test(
    'a terminal opens once its container runs, without violating the Content Security Policy',
    needsContainers,
    async () => {
      const name = 'late';
      const container = { image: TEST_IMAGE, command: ['sleep', '3'] };
      const overrides = { spec: { initContainers: [{ ...container, name: 'first' }] } };
      await lab.kubectlOk(['run', name, `--image=${TEST_IMAGE}`, `--overrides=${JSON.stringify(overrides)}`]);
      await go(`#/objects/-/v1/pods/default/${name}?tab=terminal`);
      await page.waitForSelector('text=The shell opens once the container is running');
      // Wait for the shell's prompt, because keys that are pressed before it appears are lost.
      await soon('the shell is there', async () =>
        /[#$]/.test(await page.locator('.xterm-rows').innerText()),
      );
      await page.keyboard.type('echo $((40+2)) $(hostname)\n');
      await soon('the command has answered', async () =>
        (await page.locator('.xterm-rows').innerText()).includes(`42 ${name}`),
      );
      assert.deepEqual(problems, []);
      await removeBarePod(name);
    },
  );

  longTest('logs are followed across a container restart', needsContainers, async () => {
    const script = 'echo "begins <b>bold</b>"; sleep 2; echo ends; sleep 1';
    const overrides = {
      spec: { containers: [{ name: 'talk', image: TEST_IMAGE, command: ['sh', '-c', script] }] },
    };
    await lab.kubectlOk(['run', 'talk', `--image=${TEST_IMAGE}`, `--overrides=${JSON.stringify(overrides)}`]);
    await go('#/objects/-/v1/pods/default/talk?tab=logs');
    await soon(
      'the log shows the second run',
      async () => (await page.locator('.log-box').innerText()).split('begins <b>bold</b>').length > 2,
    );
    await removeBarePod('talk');
  });

  longTest(
    "moving the dashboard's time slider back shows the same pods as a list request at that resourceVersion",
    async () => {
      await go('#/board');
      await page.waitForSelector('[data-node]');
      const scaledMs = performance.now();
      await lab.kubectlOk(['scale', 'deployment/web', '--replicas=1']);
      const bar = page.getByLabel('Point in time');
      const end = Number(await bar.getAttribute('max'));
      // Go back to three seconds before the pods were deleted. The margin is needed because the time bar
      // moves in whole seconds.
      const secondsAgo = Math.ceil((performance.now() - scaledMs) / 1000) + 3;
      await bar.fill(String(end - 1000 * secondsAgo));
      const shown = await page.locator('.time-shown small').innerText();
      const revision = /\d+/.exec(shown)?.[0] ?? '';
      // List only the `default` namespace, because the board does not show the pods that stand in for the
      // lab's components.
      const path = `/api/v1/namespaces/default/pods?resourceVersion=${revision}&resourceVersionMatch=Exact`;
      const { items } = JSON.parse(await lab.kubectlOk(['get', '--raw', path])) as { items: Pod[] };
      assert.ok(items.length > 1, path);
      await soon('the board equals the list', async () => {
        const titles = await page
          .locator('.cell:not(.is-gone)')
          .evaluateAll((cells) => cells.map((cell) => cell.getAttribute('title')));
        const names = titles.map((title) => title?.split('\n')[0] ?? '');
        return sorted(names) === sorted(items.map(({ metadata }) => `default/${metadata.name}`));
      });
      await page.click('text=Live');
    },
  );

  longTest(
    'the dashboard\'s "Save" button saves the cluster state, and "Go back here" restores an earlier state',
    async () => {
      const uids = async () =>
        sorted(
          (await pods()).flatMap(({ metadata }) =>
            metadata.deletionTimestamp === undefined ? metadata.uid : [],
          ),
        );
      await soon('one pod is left', async () => (await pods()).length === 1);
      const before = await uids();
      const savedMs = Date.now();
      await page.getByRole('button', { name: 'Save', exact: true }).click();
      for (const [name, answer] of [
        ['<b>No', 'invalid save name "<b>No"'],
        ['by-page', 'Saved as by-page'],
      ] as const) {
        await page.getByLabel('Save all objects').fill(name);
        await page.getByRole('button', { name: 'Create', exact: true }).click();
        await page.getByText(answer).waitFor();
      }
      assert.match(await lab.ok(['saves']), /^by-page /m);
      // Wait until four seconds have passed since the save. The dashboard's time bar needs this gap, because
      // it moves in whole seconds and its times are only estimates, based on the nodes' Leases.
      await delay(Math.max(0, savedMs + 4000 - Date.now()));
      await lab.kubectlOk(['delete', 'deployment/web']);
      await page.click('text=Live');
      const bar = page.getByLabel('Point in time');
      const secondsAgo = Math.round((Date.now() - savedMs) / 1000) - 2;
      await bar.fill(String(Number(await bar.getAttribute('max')) - 1000 * secondsAgo));
      await page.getByRole('button', { name: 'Go back here' }).click();
      await page.getByText('Volume data can only be restored from a save').waitFor();
      await page.getByRole('button', { name: 'Go back', exact: true }).click();
      await page.getByText('Restored the objects to revision').waitFor();
      assert.equal(await uids(), before);
    },
  );

  test('a node that is cut off becomes NotReady, and recovers when it is reconnected', async (t) => {
    await go('#/board');
    const stages = await lab.ok(['cut', 'node-2', '--watch']);
    t.diagnostic(stages);
    assert.match(stages, /node-2 cut off\n[^]*Node NotReady +\d/);
    await page.waitForSelector('[data-node=node-2] >> text=cut off');
    assert.equal((await lab.status()).members.find(({ name }) => name === 'node-2')?.isCut, true);
    await lab.ok(['reconnect', 'node-2']);
    await allNodesBack();
  });

  test('the dashboard reports that its server is down, and reconnects automatically', async () => {
    await lab.ok(['kill', 'dashboard-1']);
    await page.waitForSelector('text=is not responding');
    await lab.ok(['start', 'dashboard-1']);
    await page.waitForSelector('text=is not responding', { state: 'detached' });
    await soon('pods are shown again', async () => (await page.locator('.node .cell').count()) > 0);
    assert.deepEqual(problems, []);
  });

  longTest(
    '"Start the demo" on an empty dashboard runs the demo, which shows a node failure and the recovery',
    needsContainers,
    async () => {
      await lab.kubectlOk(['delete', 'deployments,services,pods', '--all', '--now', '--wait=false']);
      await go('#/');
      await page.click('button:has-text("Start the demo")');
      const url = await page.getAttribute('a:has-text("Open the demo")', 'href', { timeout: 2 * WAIT_MS });
      const said = await lab.ok(['demo']);
      assert.ok(said.includes(`  ${url}\n`), said);
      const [, victim = ''] =
        /the frontend on node-1, node-2, node-3, the counter on (\S+)\./.exec(said) ?? [];
      await page.goto(url ?? '');
      const count = async () => Number(await page.innerText('#count'));
      const lanes = (text: string) => page.locator('.lane', { hasText: text }).count();
      await soon(
        'three pods have answered',
        async () => (await lanes('on node-')) === 3 && (await count()) > 20,
      );
      const before = await count();
      await lab.ok(['kill', victim]);
      await page.waitForSelector('.track .failed');
      await page.waitForSelector('.track .partial');
      await page.waitForSelector('text=answered again', { timeout: 2 * WAIT_MS });
      assert.match(await page.innerText('#counter'), new RegExp(`^counted on (?!${victim})`));
      const { counter } = await page.evaluate<{ counter: { count: number } }>(
        "fetch('visit').then((answer) => answer.json())",
      );
      assert.ok(counter.count > before, `${counter.count} follows ${before}`);
      // The dead node's pods must not block the deletion of the namespace.
      await lab.ok(['demo', '--remove']);
      assert.deepEqual(problems, []);
    },
  );
});

// If a browser or kubectl is missing, run this test instead. It checks that a lab works using only kubelab's
// CLI.
if (unavailable() !== false)
  test('the pods of the demo are replaced when their node is killed', async (t) => {
    const lab = new TestLab('smoke');
    t.after(() => lab.remove());
    await lab.ok(UP, { timeoutMs: 240_000 });
    assert.match(await lab.ok(['demo'], { timeoutMs: 240_000 }), /the frontend on node-1, node-2, node-3/);
    assert.match(await lab.ok(['kill', 'node-2', '--watch']), /Node NotReady +\d[^]*New pods ready +\d/);
  });

test('garbage collection works in a lab that is older than its tokens', {
  skip: kubectl === undefined ? 'no kubectl is installed' : NO_FAKETIME,
  timeout: 300_000,
}, async (t) => {
  const lab = new AgingLab('aged');
  lab.kubectlPath = kubectl ?? 'kubectl';
  t.after(() => lab.remove());
  await lab.ok(['up', '--light', '--driver=hollow', '--nodes=1']);
  await checkGarbageCollection(lab, 'default');

  await lab.advance(2 * HOUR);
  await checkGarbageCollection(lab, 'kube-public');
});
