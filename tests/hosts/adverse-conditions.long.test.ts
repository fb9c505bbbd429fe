// needs: engine
/**
 * Labs on a host with a strict umask, a full disk, too little CPU time, or a user who deletes the lab's
 * folder.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { freePort } from '@kubelab/lab/folder';
import { canConnect } from '@kubelab/lab/processes';
import { entriesSince, hasLostElection } from '../../packages/cli/src/core/node-log.ts';
import { startTimeOf } from '../../packages/lab/src/processes/start-time.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { HollowLab } from '../support/hollow-lab.ts';
import { execute, must, TestLab } from '../support/lab.ts';
import { expectWarnings } from '../support/logged-errors.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

// One test fills the disk.
expectWarnings(/no space left|ENOSPC/);

const WAIT_MS = 120_000;
const noRoot = (process.platform !== 'linux' || process.getuid?.() !== 0) && 'needs root on Linux';
const busybox = findBusybox();
const noContainers = busybox === undefined ? 'needs a static BusyBox' : await reserveEngine();

/** Deletes the lab's folder, runs `next`, and waits until all processes of the lab have exited. */
async function deleteFolder(lab: TestLab, next: () => Promise<unknown>): Promise<void> {
  const pids = (await lab.status()).members.flatMap(({ pid }) => pid ?? []);
  assert.ok(pids.length > 0);
  await rm(lab.folder, { recursive: true, force: true, maxRetries: 5 });
  await next();
  for (const pid of pids)
    await eventually(
      `process ${pid} has exited`,
      async () => (await startTimeOf(pid)) === undefined,
      WAIT_MS,
    );
}

for (const driver of ['netns', 'docker'])
  test(`a ${driver} lab works with a strict umask, and can be removed after its folder is deleted`, {
    skip: noRoot || noContainers,
    timeout: 1_500_000,
  }, async (t) => {
    const stopEngine = driver === 'docker' ? await startEngine() : undefined;
    const lab = new TestLab('umask');
    const umask = process.umask(0o077);
    t.after(() => (process.umask(umask), lab.remove().then(stopEngine)));
    await lab.ok(['up', '--light', `--driver=${driver}`, '--nodes=1'], { timeoutMs: 1_200_000 });
    assert.equal((await stat(lab.folder)).mode & 0o777, 0o700);
    await writeTestImage(join(lab.home, 'web.tar'), busybox ?? '');
    await lab.ok(['load', join(lab.home, 'web.tar')]);
    const overrides = JSON.stringify({ spec: { securityContext: { runAsUser: 1000, runAsGroup: 1000 } } });
    await lab.kubectlOk(['run', 'web', `--image=${TEST_IMAGE}`, `--overrides=${overrides}`]);
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/web', '--timeout=100s']);
    const files = [
      '/etc/hosts',
      '/etc/resolv.conf',
      '/var/run/secrets/kubernetes.io/serviceaccount/namespace',
    ];
    assert.match(
      await lab.kubectlOk(['exec', 'web', '--', 'cat', ...files]),
      /localhost.*nameserver.*default$/s,
    );
    assert.equal(await lab.ok(['shell', 'node-1', '--', 'sh', '-c', 'umask']), '0022\n');

    await deleteFolder(lab, async () => driver === 'docker' && lab.ok(['down']));
    await eventually('the network is removed', () => !existsSync(`/run/netns/kubelab-${lab.name}`), WAIT_MS);
  });

test('on a full disk, status names the problem, stop works, and start works once there is space', {
  skip: noRoot,
  timeout: 600_000,
}, async (t) => {
  const lab = new TestLab('full');
  must('mount', await execute('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', lab.home]));
  t.after(async () => {
    await lab.kubelab(['down']);
    await execute('umount', ['--lazy', lab.home]);
    await lab.remove();
  });
  await lab.ok(['up', '--light', '--driver=hollow', '--nodes=1']);
  assert.ok(!('problems' in (await lab.status())));
  const filler = join(lab.home, 'filler');
  await assert.rejects(writeFile(filler, Buffer.alloc(64 << 20)), { code: 'ENOSPC' });
  assert.match(await lab.ok(['status']), /The disk that holds .* is full/);
  // Only etcd can tell if its volume is on another disk, as in Docker's virtual machine.
  const input = JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { generateName: 'big-' },
    data: { text: 'x'.repeat(900_000) },
  });
  const isRejected = async () =>
    (await lab.kubectl(['create', '--validate=false', '-f-'], { input })).code !== 0;
  await eventually('etcd rejects writes', isRejected, WAIT_MS);
  assert.match(await lab.ok(['status']), /etcd-1: .*no space left/);

  await lab.ok(['stop', 'scheduler-1']);
  await lab.ok(['stop']);
  assert.ok((await lab.status()).members.every(({ state }) => state === 'down'));
  const { code, stderr } = await lab.kubelab(['start']);
  assert.ok(code === 1 && stderr.includes(lab.folder) && /Hint: The disk .* is full/.test(stderr), stderr);
  await rm(filler);
  await rm(join(lab.folder, 'logs'), { recursive: true });
  await lab.ok(['start']);
  assert.match(await lab.kubectlOk(['get', 'configmaps']), /big-/);
});

test('a hollow lab', { timeout: 600_000 }, async (t) => {
  const lab = new HollowLab('host');
  t.after(() => lab.remove());
  const port = await freePort();
  await lab.up(1, [`--insecure-port=${port}`]);

  await t.test('rotates a large log, and still shows the older lines', async () => {
    const log = join(lab.folder, 'logs/etcd-1.log');
    await appendFile(log, `${`${'x'.repeat(999)}\n`.repeat(12_000)}the last line\n`);
    await eventually('the log is rotated', async () => (await stat(log)).size < 1 << 20, WAIT_MS);
    assert.ok((await lab.ok(['logs', 'etcd-1'])).includes('the last line'));
  });

  await t.test('logs a lost leader election in the form that "up" recognizes', async () => {
    await lab.ok(['pause', 'apiserver-1']);
    for (const name of ['scheduler-1', 'controller-manager-1']) {
      const hasLost = async () => hasLostElection(entriesSince((await lab.log(name)).split('\n'), 0));
      await eventually(`${name} has lost its Lease`, hasLost, WAIT_MS);
    }
    await lab.ok(['resume', 'apiserver-1']);
  });

  await t.test('ends when its folder is deleted, and can be recreated at once', async () => {
    await deleteFolder(lab, () => lab.ok(['up', '--light', '--driver=hollow', '--nodes=1']));
    // The proxy is not a member, so `deleteFolder` does not wait for it.
    await eventually('the proxy has exited', async () => !(await canConnect({ host: '127.0.0.1', port })));
    assert.ok((await lab.status()).members.every(({ state }) => state === 'running'));
  });
});
