import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { engineUnavailable } from '../support/engine.ts';
import { watchGracefulStop } from '../support/graceful-stop.ts';
import { ROOT, TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const SLOW = { timeoutMs: 400_000 };
const busybox = findBusybox();
const skip =
  (process.getuid?.() !== 0 && 'needs root for network namespaces') ||
  (busybox === undefined && 'no static busybox is installed') ||
  (await engineUnavailable());

test('after Ctrl-C during "kubelab stop", "kubelab start" makes the kubelets run their pods again', {
  skip,
  timeout: 1_200_000,
}, async (t) => {
  const lab = new TestLab('ctrlc');
  t.after(() => lab.remove());
  await lab.ok(['up', '--light', '--driver=netns', '--nodes=1'], SLOW);
  const image = join(lab.home, 'image.tar');
  await writeTestImage(image, busybox ?? '');
  await lab.ok(['load', image], SLOW);
  const kubeletStarted = () =>
    eventually(
      'the kubelet answers',
      async () =>
        /^process_start_time_seconds (.+)/m.exec(
          await lab.kubectlOk(['get', '--raw', '/api/v1/nodes/node-1/proxy/metrics']),
        )?.[1],
      60_000,
      500,
    );

  // This pod ignores SIGTERM, so that there is time to interrupt the command.
  const script = 'trap "echo TERM" TERM; echo up; while :; do sleep 1; done';
  await lab.kubectlOk(['run', 'slow', `--image=${TEST_IMAGE}`, '--command', '--', 'sh', '-c', script]);
  const slowLogs = (log: string) =>
    eventually(`the log ${log}`, async () => (await lab.kubectlOk(['logs', 'slow'])) === log, 120_000, 200);

  for (const start of [['start'], ['start', 'node-1']]) {
    await slowLogs('up\n');
    const checkPodRunsAgain = await watchGracefulStop(lab);
    const before = await kubeletStarted();
    const stop = spawn(join(ROOT, 'kubelab'), ['stop', '--name', lab.name], {
      env: { ...process.env, KUBELAB_HOME: lab.home },
      detached: true,
      stdio: 'ignore',
    });
    const exited = once(stop, 'exit');
    await slowLogs('up\nTERM\n');
    // A terminal sends the signal to the whole process group.
    process.kill(-Number(stop.pid), 'SIGINT');
    await exited;
    assert.ok((await lab.status()).members.every(({ state }) => state === 'running'));

    await lab.ok(start, SLOW);
    const after = await kubeletStarted();
    assert.notEqual(after, before, `"${start.join(' ')}" restarts the kubelet`);
    await checkPodRunsAgain();
    await lab.ok(start, SLOW);
    assert.equal(await kubeletStarted(), after, 'a kubelet that runs its pods is left alone');
  }
});
