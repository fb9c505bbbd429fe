import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const NS = '/api/v1/namespaces/ns';
const kubelet = (node: string) => ({ name: `system:node:${node}`, groups: ['system:nodes'] });
let api: Harness;
let uid: string;

before(async () => {
  api = await Harness.start();
  await api.namespace('ns');
  const secret = (name: string) => ({ namespace: 'kube-system', name });
  const csi = {
    driver: 'disk.example.com',
    volumeHandle: 'h',
    nodeStageSecretRef: secret('stage'),
    controllerPublishSecretRef: secret('attach'),
  };
  const spec = {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    claimRef: { namespace: 'ns', name: 'data' },
    csi,
  };
  await api.make('/api/v1/persistentvolumes', { metadata: { name: 'disk' }, spec });
  for (const name of ['stage', 'attach'])
    await api.make('/api/v1/namespaces/kube-system/secrets', { metadata: { name } });
  await api.make('/apis/storage.k8s.io/v1/volumeattachments', {
    metadata: { name: 'disk' },
    spec: { attacher: csi.driver, nodeName: 'a', source: { persistentVolumeName: 'disk' } },
  });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const pod = {
    metadata: { name: 'p' },
    spec: { nodeName: 'a', containers: [{ name: 'c', image: 'x' }], volumes },
  };
  ({ uid } = (await api.make(`${NS}/pods`, pod)).metadata);
});
after(() => api.stop());

test("S4 a kubelet reads only its own pods' volumes, attachments, mount secrets and service accounts", async () => {
  const codes = (path: string) =>
    Promise.all(['a', 'b'].map(async (node) => (await api.ask(`GET ${path}`, { as: kubelet(node) })).code));
  for (const path of [
    '/api/v1/persistentvolumes/disk',
    '/api/v1/namespaces/kube-system/secrets/stage',
    '/apis/storage.k8s.io/v1/volumeattachments/disk',
    `${NS}/serviceaccounts/default`,
  ])
    assert.deepEqual(await codes(path), [200, 403], path);
  assert.deepEqual(await codes('/api/v1/namespaces/kube-system/secrets/attach'), [403, 403]);
});

test('a kubelet gets 404 for a missing pod, and is told which object is missing to check an audience', async () => {
  const as = kubelet('a');
  const token = (name: string) => {
    const spec = { audiences: ['vault'], boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid } };
    return api.ask(`POST ${NS}/serviceaccounts/default/token`, { as, body: { spec } });
  };
  assert.equal((await token('none')).code, 404);
  assert.equal(
    (await api.ask(`POST ${NS}/pods/none/eviction`, { as, body: { metadata: { name: 'none' } } })).code,
    404,
  );
  assert.match(
    (await token('p')).json.message,
    /error validating audience "vault": persistentvolumeclaim "data" not found/,
  );
});
