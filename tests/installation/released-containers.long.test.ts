// needs: engine
/**
 * Tests that today's kubelab keeps the files of a lab with containers that a released commit created.
 * `upgrade.long.test.ts` covers an older image.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test, type TestContext } from 'node:test';
import { probeNetns } from '@kubelab/lab/netns';
import { withoutKubectl } from '../crashtest/support.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, must, ROOT, TestLab } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { commitMissing, extractCommit, RELEASES } from './check-out.ts';
import { fillNode, toolsOf } from './node-files.ts';

const busybox = findBusybox();
const withoutBusybox = busybox === undefined && 'no static busybox is installed';
const UNAVAILABLE = {
  docker: withoutBusybox || (await reserveEngine()),
  netns: withoutBusybox || (await probeNetns().then((probe) => !probe.ok && probe.why)),
};

/**
 * Has the release create a lab with containers, fills its volumes, and then updates it and changes a setting
 * with today's code.
 */
async function updateContainerLab(t: TestContext, checkout: string, driver: string): Promise<void> {
  const lab = new TestLab('released');
  const stopEngine = driver === 'docker' ? await startEngine() : undefined;
  t.after(async () => {
    await lab.remove();
    await stopEngine?.();
  });
  const image = join(lab.home, 'web.tar');
  const options = { timeoutMs: 1_200_000, env: { KUBELAB_HOME: lab.home } };
  const released = async (...words: string[]) =>
    must(words.join(' '), await execute(join(checkout, 'kubelab'), [...words, '--name', lab.name], options));

  await released(
    'up',
    `--driver=${driver}`,
    '--nodes=1',
    '--etcd=1',
    '--apiservers=1',
    '--timings=kubernetes',
  );
  await writeTestImage(image, busybox ?? '');
  await released('load', image);
  const checkFiles = await fillNode(toolsOf(lab), join(ROOT, 'NOTICE'));

  assert.ok((await lab.status()).members.every(({ state }) => state === 'running'));
  assert.notEqual(await lab.ok(['logs', 'node-1']), '');
  assert.match((await lab.kubelab(['save', 'one'])).stderr, /is running .*\nHint: run ".*kubelab start/);
  assert.match(await lab.ok(['start'], options), /^Restarting with kubelab .*, because lab/m);
  // Nothing that was stored or still runs may depend on the release's code.
  await rename(checkout, `${checkout}.away`);
  t.after(() => rename(`${checkout}.away`, checkout));
  assert.doesNotMatch(await lab.ok(['start'], options), /Restarting/);
  await checkFiles();

  await lab.ok(['up', '--proxy-mode=iptables'], options);
  await checkFiles();
}

for (const [commit, formats] of Object.entries(RELEASES)) {
  if (!formats.includes('containers')) continue;

  // The labs share a checkout, because installing and bundling it takes as long as testing one lab.
  suite(`commit ${commit}`, { skip: withoutKubectl || (await commitMissing(commit)) }, () => {
    let folder = '';
    before(async () => {
      folder = await mkdtemp(join(tmpdir(), 'kubelab-release-'));
      await extractCommit(commit, join(folder, 'checkout'));
    });
    after(() => rm(folder, { recursive: true, force: true }));

    for (const [driver, skip] of Object.entries(UNAVAILABLE))
      test(
        `its ${driver} lab keeps its files and the data of each kind of volume`,
        { skip, timeout: 3_000_000 },
        (t) => updateContainerLab(t, join(folder, 'checkout'), driver),
      );
  });
}
