/** Hollow kubelets do not report their simulated pulls, so this test writes the Node's annotation itself. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IMAGE_PULLS_ANNOTATION, type ImagePull } from '@kubelab/api/image-pulls';
import { findBrowser, launchBrowser, openPage } from '../support/browser.ts';
import { TestLab } from '../support/lab.ts';

const browserPath = findBrowser();
const PULLS: readonly ImagePull[] = [
  { image: '<b>large</b>', state: 'downloading', bytes: 120e6, totalBytes: 600e6 },
  { image: 'nginx', state: 'queued' },
];
const QUEUED = 'nginx is queued behind <b>large</b> (120 of 600 MB)';

test('kill --watch, why and the dashboard say that a replacement pod waits for an image', {
  skip: browserPath === undefined && 'no Chromium is installed',
  timeout: 600_000,
}, async (t) => {
  const lab = new TestLab('image-wait');
  t.after(() => lab.remove());
  await lab.ok(['up', '--light', '--nodes', '2', '--timings', 'lab'], { timeoutMs: 240_000 });
  const browser = await launchBrowser(browserPath ?? '');
  t.after(() => browser.close());
  const page = await openPage(browser, (await lab.ok(['open'])).trim());
  page.setDefaultTimeout(120_000);

  // Changing a ReplicaSet's template affects only the replacement, so the first pod starts at once.
  await lab.kubectlOk(['cordon', 'node-1']);
  const template = {
    metadata: { labels: { app: 'web' } },
    spec: { containers: [{ name: 'c', image: 'nginx' }] },
  };
  const spec = { selector: { matchLabels: template.metadata.labels }, template };
  const input = JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'web' },
    spec,
  });
  await lab.kubectlOk(['create', '-f', '-'], { input });
  await page.waitForSelector('[data-node=node-2] .cell.tone-ready');
  const slow = {
    spec: { template: { metadata: { annotations: { 'hollow.kubelab.dev/pull-seconds': '45' } } } },
  };
  await lab.kubectlOk(['patch', 'replicaset', 'web', '-p', JSON.stringify(slow)]);
  await lab.kubectlOk(['uncordon', 'node-1']);
  await lab.kubectlOk(['annotate', 'node', 'node-1', `${IMAGE_PULLS_ANNOTATION}=${JSON.stringify(PULLS)}`]);

  const killing = lab.kubelab(['kill', 'node-2', '--watch'], { timeoutMs: 240_000 });
  assert.equal(await page.locator('[data-node=node-1] .image-wait').textContent(), QUEUED);
  assert.equal(
    await page.locator('[data-stage=running] .image-wait').textContent(),
    `Waiting for an image on node-1: ${QUEUED}`,
  );
  await page.locator('[data-node=node-1] .cell').click();
  assert.equal(await page.locator('.pick .image-wait').textContent(), `Waiting for an image: ${QUEUED}`);
  const answer = await lab.ok(['why']);
  assert.ok(answer.includes(`is waiting for an image on node node-1: ${QUEUED}.`), answer);

  const { stdout, stderr } = await killing;
  assert.match(stdout, /New pods ready +\d/);
  // A busy machine also has a longer grace period.
  const progress = stderr.replaceAll(/^ {2}Longer grace period .*\n/gm, '');
  assert.match(progress, /^ {2}Waiting for an image +[\d.]+ m?s {3}node-1: nginx is queued behind .*\n$/);
  await page.waitForSelector('.image-wait', { state: 'detached' });
});
