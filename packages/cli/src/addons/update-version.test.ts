import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, DaemonSet } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { addonImage } from '@kubelab/lab/plan';
import { updateVersion } from './update-version.ts';

test("an update sets kubeadm's version and kube-proxy's image once, and keeps an image of the user", async () => {
  for (const [image, wanted] of [
    ['localhost/kube-proxy:v1.36.2', addonImage('kube-proxy')],
    ['example.com/proxy:v1.36.2', 'example.com/proxy:v1.36.2'],
  ]) {
    const client = new FakeKubeClient();
    const metadata = (name: string) => ({ name, namespace: 'kube-system' });
    const data = (version: string) => ({ ClusterConfiguration: `a: b\nkubernetesVersion: ${version}\n` });
    client.seed(ConfigMap, { metadata: metadata('kubeadm-config'), data: data('v1.36.2+kubelab') });
    client.seed(DaemonSet, {
      metadata: metadata('kube-proxy'),
      spec: { selector: {}, template: { spec: { containers: [{ name: 'kube-proxy', image }] } } },
    });

    assert.deepEqual([await updateVersion(client), await updateVersion(client)], [image !== wanted, false]);
    assert.deepEqual(client.objects(ConfigMap)[0]?.data, data(KUBERNETES_VERSION));
    assert.equal(client.objects(DaemonSet)[0]?.spec.template.spec.containers[0]?.image, wanted);
  }
});
