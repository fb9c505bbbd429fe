// needs: engine
/** A pod fills the lab's disk, and keeps writing whenever there is space. */
import assert from 'node:assert/strict';
import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { reserveEngine } from '../support/engine.ts';
import { execute, must, TestLab } from '../support/lab.ts';
import { expectWarnings } from '../support/logged-errors.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

expectWarnings(/no space left|ENOSPC/i);

const WAIT_MS = 120_000;
const noRoot = (process.platform !== 'linux' || process.getuid?.() !== 0) && 'needs root on Linux';
const busybox = findBusybox();
const skip = noRoot || (busybox === undefined ? 'needs a static BusyBox' : await reserveEngine());

suite('a pod fills the disk', { skip, timeout: 1_200_000 }, () => {
  const lab = new TestLab('filled');
  const create = (object: object) =>
    lab.kubectl(['create', '--validate=false', '-f-'], {
      input: JSON.stringify({ apiVersion: 'v1', ...object }),
    });
  const createConfigMap = (bytes: number) =>
    create({ kind: 'ConfigMap', metadata: { generateName: 'a-' }, data: { text: 'x'.repeat(bytes) } });

  /**
   * Starts a pod that writes to `path`, and waits until etcd rejects writes. The volume is mounted at
   * `/data`.
   */
  async function fill(name: string, volume: object, path = '/data/file'): Promise<void> {
    const script = `exec 3>>${path}; while true; do cat /dev/zero >&3 2>/dev/null; sleep 0.1; done`;
    const volumeMounts = [{ name: 'data', mountPath: '/data' }];
    const containers = [{ name, image: TEST_IMAGE, command: ['sh', '-c', script], volumeMounts }];
    const spec = { nodeName: 'node-1', containers, volumes: [{ name: 'data', ...volume }] };
    must('create', await create({ kind: 'Pod', metadata: { name }, spec }));

    await eventually('the disk is full', async () => (await statfs(lab.home)).bavail < 256, WAIT_MS);
    await eventually('etcd rejects writes', async () => (await createConfigMap(900_000)).code !== 0, WAIT_MS);
  }

  async function assertRecovered(): Promise<void> {
    must('create', await createConfigMap(1));
    assert.equal(await lab.kubectlOk(['get', 'pods', '-oname']), '');
    assert.ok(!('problems' in (await lab.status())));
  }

  before(async () => {
    must('mount', await execute('mount', ['-t', 'tmpfs', '-o', 'size=500m', 'tmpfs', lab.home]));
    await lab.ok(['up', '--driver=netns', '--nodes=1', '--apiservers=1']);
    await writeTestImage(join(lab.home, 'web.tar'), busybox ?? '');
    await lab.ok(['load', join(lab.home, 'web.tar')]);
  });
  after(async () => {
    await lab.kubelab(['down']);
    await execute('umount', ['--lazy', lab.home]);
    await lab.remove();
  });

  test('nothing crashes, exec works, and status and why suggest a command that frees the disk', async () => {
    const pids = async () => (await lab.status()).members.map(({ pid }) => pid);
    const pidsBefore = await pids();
    await fill('filler', { emptyDir: {} });

    assert.equal(await lab.kubectlOk(['exec', 'filler', '--', 'echo', 'hi']), 'hi\n');
    for (const command of [['status'], ['why', '-A']])
      assert.match(
        await lab.ok(command),
        /emptyDir volume "data" of pod default\/filler[^]*kubelab evict filler/,
      );
    await lab.ok(['evict', 'filler']);

    await assertRecovered();
    assert.deepEqual(await pids(), pidsBefore);
  });

  test("a reset frees a newer pod's own files, and can be undone", async () => {
    await fill('writer', { emptyDir: {} }, '/file');
    assert.match(await lab.ok(['why']), /a container of pod default\/writer[^]*kubelab evict writer/);

    assert.match((await lab.kubelab(['reset'])).stderr, /To undo this reset/);

    await assertRecovered();
  });

  for (const [kind, volume] of Object.entries({
    persistent: { persistentVolumeClaim: { claimName: 'data' } },
    hostPath: { hostPath: { path: '/mnt/filled', type: 'DirectoryOrCreate' } },
  }))
    test(`a reset deletes a ${kind} volume that fills the disk only if the user does without an undo`, async () => {
      const metadata = { name: 'data', annotations: { 'volume.kubernetes.io/selected-node': 'node-1' } };
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
      must('create', await create({ kind: 'PersistentVolumeClaim', metadata, spec }));
      await fill('database', volume);

      const { code, stderr } = await lab.kubelab(['reset']);
      assert.equal(code, 1);
      assert.match(stderr, new RegExp(`Nothing was reset[^]*${kind} volume.*truncate -s 0 \\S+/file`));
      await lab.ok(['reset', '--no-undo']);

      await assertRecovered();
    });
});
