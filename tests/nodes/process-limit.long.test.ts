import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { probeNetns } from '@kubelab/lab/netns';
import { TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const netns = await probeNetns();
const skip = (!netns.ok && netns.why) || (busybox === undefined && 'no static busybox is installed');

/** Starts at most 40 processes, so that the test is harmless if the limit does not work. */
const FORKS = `(i=0; while [ $i -lt 40 ]; do sleep 20 & i=$((i + 1)); echo started $i; done); echo finished; exec sleep 600`;

for (const runtime of ['containerd', 'docker'])
  test(`a pod cannot start more processes than its limit, with ${runtime}`, {
    skip,
    timeout: 600_000,
  }, async (t) => {
    const lab = new TestLab('pids');
    // The pod's log ends with the error that the test provokes.
    lab.leavesFaults = true;
    t.after(() => lab.remove());
    const flags = ['--light', '--driver=netns', `--runtime=${runtime}`, '--kubelet-arg=pod-max-pids=20'];
    await lab.ok(['up', ...flags], { timeoutMs: 400_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);

    await lab.kubectlOk(['run', 'forks', `--image=${TEST_IMAGE}`, '--command', '--', 'sh', '-c', FORKS]);
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/forks', '--timeout=120s'], {
      timeoutMs: 150_000,
    });
    const logs = () => lab.kubectlOk(['logs', 'forks']);
    await eventually('the loop has ended', async () => (await logs()).includes('finished'), 60_000);
    assert.match(await logs(), /started 15\n[^]*can't fork/);
    assert.doesNotMatch(await logs(), /started 20/);

    const ofAllPods = `cat $(find /sys/fs/cgroup -path '*${lab.name}*/kubepods/pids.max')`;
    assert.equal(await lab.ok(['shell', 'node-1', '--', 'sh', '-c', ofAllPods]), '8192\n');
  });
