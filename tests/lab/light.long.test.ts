import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { installedKubectls, TestLab } from '../support/lab.ts';

const [kubectl] = installedKubectls(['1.33']).values();

suite('a light lab', { timeout: 540_000, skip: kubectl === undefined && 'no kubectl is installed' }, () => {
  const [lab, copy] = [new TestLab('light'), new TestLab('light-copy')];
  for (const each of [lab, copy]) {
    each.kubectlPath = kubectl ?? 'kubectl';
    after(() => each.remove());
  }
  const processCount = async (of: TestLab) => new Set((await of.status()).members.map(({ pid }) => pid)).size;
  const placeOfPod = (of: TestLab) =>
    of.kubectlOk(['get', 'pods', '--field-selector=status.phase=Running', '-o=jsonpath={..nodeName}']);

  test('"light: true" in the config file creates a single-process lab, and an added node runs in the same process', async () => {
    const file = join(lab.home, 'lab.yaml');
    await writeFile(file, 'light: true');
    await lab.ok(['up', '--config', file]);
    await lab.kubectlOk(['create', 'deployment', 'web', '--image=web']);
    await lab.kubectlOk(['rollout', 'status', 'deployment/web']);
    await lab.ok(['up', '--nodes', '2']);
    assert.equal(await processCount(lab), 1);
  });

  test('in a single-process (--light) lab, each component has its own log, and the dashboard responds', async () => {
    assert.match(await lab.ok(['logs', 'scheduler-1']), /^(\{.*"component":"scheduler".*\}\n)+$/);
    const page = await fetch((await lab.ok(['open'])).trim(), { redirect: 'manual' });
    assert.ok(page.status < 400, `status ${page.status}`);
  });

  test('the pod of a killed node is replaced on the remaining node', async () => {
    await lab.ok(['kill', 'node-1']);
    await eventually('it runs there', async () => (await placeOfPod(lab)).includes('node-2'), 90_000);
  });

  test('a --light lab keeps its objects across a restart, and its backup is restored as a --light lab', async () => {
    await lab.ok(['stop']);
    await lab.ok(['start']);
    const file = join(lab.home, 'backup.tgz');
    await lab.ok(['backup', file]);
    await copy.ok(['restore', file]);
    // The restored node has no containers, so the pod starts again.
    await eventually('the pod runs', async () => (await placeOfPod(copy)).includes('node-2'));
    assert.equal(await processCount(copy), 1);
  });
});
