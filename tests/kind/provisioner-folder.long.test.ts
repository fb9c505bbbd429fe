import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { probeNetns } from '@kubelab/lab/netns';
import { KIND_HEADER, KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const skip =
  (busybox === undefined && 'no static busybox is installed') ||
  (await probeNetns().then((probe) => !probe.ok && probe.why));

const CONFIG = `${KIND_HEADER}nodes:
- role: control-plane
- role: worker
  extraMounts: [{hostPath: ./kept, containerPath: /var/local-path-provisioner}]`;

const writer = (name: string) => `
kind: PersistentVolumeClaim
apiVersion: v1
metadata: {name: ${name}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
kind: Pod
apiVersion: v1
metadata: {name: ${name}}
spec:
  terminationGracePeriodSeconds: 0
  containers: [{name: main, image: "${TEST_IMAGE}", volumeMounts: [{name: data, mountPath: /data}]}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: ${name}}}]`;

test("volumes in a mount at kind's provisioner folder outlast reset, remove and the cluster", {
  skip,
}, async () => {
  await using user = new KindCaller('netns');
  const name = ownName('pv');
  const lab = `--name kind-${name}`;
  const write = (pod: string, text: string) =>
    user.output(
      `kubectl apply -f -; kubectl wait --timeout 3m --for condition=Ready pod/${pod}
      kubectl exec ${pod} -- sh -c 'echo ${text} >/data/note'`,
      { input: writer(pod) },
    );
  const assertKept = async () =>
    assert.equal(
      await user.output('cat kept/pvc-*_default_old/note kept/pvc-*_default_new/note'),
      'two\nthree\n',
    );

  await writeTestImage(join(user.home, 'web.tar'), busybox ?? '');
  await user.output(`kubelab kind create cluster --name ${name} --config -`, { input: CONFIG });
  await user.output(`kubelab load ${lab} web.tar`);
  await write('old', 'one');
  await user.output(`kubelab save ${lab} first`);
  await write('old', 'two');
  await write('new', 'three');

  for (const line of [
    `kubelab reset ${lab} first`,
    `kubelab remove ${lab} ${name}-worker --delete-data`,
    `kubelab kind delete cluster --name ${name}`,
  ]) {
    await user.output(line);
    await assertKept();
  }
});
