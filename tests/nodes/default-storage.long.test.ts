import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, suite } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { TestLab } from '../support/lab.ts';
import type { Pod } from '../support/objects.ts';
import { prerequisite, test } from '../support/story.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const isPossible = process.platform === 'linux' && process.getuid?.() === 0 && busybox !== undefined;
const skip = !isPossible && 'needs Linux, root and a static BusyBox';

/** The StatefulSet of the tutorial "StatefulSet Basics", with an image that needs no registry. */
const MANIFEST = `
apiVersion: v1
kind: Service
metadata: {name: nginx, labels: {app: nginx}}
spec: {ports: [{port: 80, name: web}], clusterIP: None, selector: {app: nginx}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  serviceName: nginx
  replicas: 2
  selector: {matchLabels: {app: nginx}}
  template:
    metadata: {labels: {app: nginx}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: nginx
        image: ${TEST_IMAGE}
        volumeMounts: [{name: www, mountPath: /usr/share/nginx/html}]
  volumeClaimTemplates:
  - metadata: {name: www}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`;
const FILE = '/usr/share/nginx/html/index.html';

suite('claims that use the default StorageClass', { skip, timeout: 300_000 }, () => {
  const lab = new TestLab('storage');
  after(() => lab.remove());
  const read = (pod: string) => lab.kubectlOk(['exec', pod, '--', 'cat', FILE]);
  const ready = (count: number) =>
    eventually(
      `${count} pods ready`,
      async () => {
        const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods']);
        const areReady = items.every(({ metadata, status }) => {
          const condition = status.conditions?.find(({ type }) => type === 'Ready');
          return metadata.deletionTimestamp === undefined && condition?.status === 'True';
        });
        return items.length === count && areReady ? items : undefined;
      },
      90_000,
      500,
    );
  const scale = (replicas: number) =>
    lab.kubectlOk(['scale', 'statefulset', 'web', `--replicas=${replicas}`]);

  prerequisite(
    "default-class PVCs keep a StatefulSet's data when it is scaled down and up, and when its node restarts",
    async () => {
      const members = ['--etcd', '1', '--apiservers', '1', '--nodes', '2'];
      await lab.ok(['up', '--driver', 'netns', '--yes', ...members], { timeoutMs: 240_000 });
      const archive = join(lab.home, 'web.tar');
      await writeTestImage(archive, busybox ?? '');
      await lab.ok(['load', archive]);
      await lab.kubectlOk(['apply', '-f', '-'], { input: MANIFEST });
      await ready(2);
      for (const pod of ['web-0', 'web-1'])
        await lab.kubectlOk(['exec', pod, '--', 'sh', '-c', `hostname > ${FILE}`]);

      await scale(0);
      await ready(0);
      await scale(2);
      const [first] = await ready(2);
      assert.deepEqual([await read('web-0'), await read('web-1')], ['web-0\n', 'web-1\n']);

      const node = first?.spec.nodeName ?? '';
      await lab.ok(['kill', node]);
      await lab.ok(['start', node], { timeoutMs: 120_000 });
      // Retry the read instead of checking the pod's status, which stays stale until the restarted node
      // reports again.
      const text = await eventually(
        'the restarted node answers',
        () => read('web-0').catch(() => undefined),
        60_000,
      );
      assert.equal(text, 'web-0\n');
      await ready(2);
    },
  );

  test('kubelab remove refuses to remove a node that holds PVC data, unless --delete-data is given', async () => {
    const [first] = await ready(2);
    const node = first?.spec.nodeName ?? '';
    const refused = await lab.kubelab(['remove', node]);
    assert.equal(refused.code, 2);
    assert.match(refused.stderr, /the data of default\/www-web-\d.* is stored only on node-\d/);
    await lab.ok(['remove', node, '--delete-data'], { timeoutMs: 120_000 });
    // The StatefulSet has replaced the lost claim with a new one.
    assert.ok((await ready(2)).every(({ spec }) => spec.nodeName !== node));
  });

  test('kubelab down lists the PVCs whose data it deletes', async () => {
    assert.match(await lab.ok(['down']), /^including the data of default\/www-web-0, default\/www-web-1$/m);
  });
});
