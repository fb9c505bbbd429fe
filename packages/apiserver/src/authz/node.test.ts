import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Harness } from '../testing/harness.ts';
import { podRequestSpec } from '../testing/pod-request.ts';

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

test("KUBELET-2 a kubelet reads only its own pods' volumes, attachments, mount secrets and service accounts", async () => {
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

  // A permission for the audience applies even then.
  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  const rules = [
    { verbs: ['request-serviceaccounts-token-audience'], apiGroups: [''], resources: ['vault'] },
  ];
  await api.make(`${rbac}/clusterroles`, { metadata: { name: 'vault' }, rules });
  const binding = {
    roleRef: { kind: 'ClusterRole', name: 'vault' },
    subjects: [{ kind: 'User', name: as.name }],
  };
  await api.make(`${rbac}/clusterrolebindings`, { metadata: { name: 'vault' }, ...binding });
  await api.ask(`GET ${rbac}/clusterrolebindings`);
  assert.equal((await token('p')).code, 201);
});

test("KUBELET-2 a kubelet accesses only its own node's CSINode, ResourceSlices and PodCertificateRequests", async () => {
  const csiNodes = { group: 'storage.k8s.io', resource: 'csinodes' };
  const slices = { group: 'resource.k8s.io', resource: 'resourceslices' };
  const requests = { group: 'certificates.k8s.io', resource: 'podcertificaterequests', namespace: 'ns' };
  const on = (node: string) => ({ fieldSelector: { rawSelector: `spec.nodeName=${node}` } });
  const pool = { name: 'a', generation: 1, resourceSliceCount: 1 };
  await api.make('/apis/resource.k8s.io/v1/resourceslices', {
    metadata: { name: 'gpus' },
    spec: { driver: 'gpu.example.com', nodeName: 'a', pool },
  });
  await api.make('/apis/certificates.k8s.io/v1/namespaces/ns/podcertificaterequests', {
    metadata: { name: 'of-a' },
    spec: await podRequestSpec({ nodeName: 'a' }),
  });
  await api.server.objects.upToDate();
  const cases = [
    [{ ...csiNodes, verb: 'update', name: 'a' }, [true, false]],
    [{ ...csiNodes, verb: 'list' }, [false, false]],
    [{ ...csiNodes, verb: 'update', name: 'a', subresource: 'status' }, [false, false]],
    [{ ...slices, verb: 'delete', name: 'gpus' }, [true, false]],
    [{ ...slices, verb: 'deletecollection', ...on('a') }, [true, false]],
    [{ ...slices, verb: 'deletecollection' }, [false, false]],
    [{ ...slices, verb: 'update', name: 'gpus', subresource: 'status' }, [false, false]],
    [{ ...requests, verb: 'watch', ...on('a') }, [true, false]],
    [{ ...requests, verb: 'get', name: 'of-a' }, [true, false]],
    [{ ...requests, verb: 'list' }, [false, false]],
    [{ ...requests, verb: 'delete', name: 'x' }, [false, false]],
    [{ ...requests, verb: 'update', name: 'x', subresource: 'status' }, [false, false]],
    [
      { resource: 'serviceaccounts', namespace: 'ns', verb: 'get', name: 'default', subresource: 'x' },
      [false, false],
    ],
  ] as const;
  for (const [resourceAttributes, expected] of cases) {
    const isAllowed = async (node: string) => {
      const { name: user, groups } = kubelet(node);
      const body = { spec: { user, groups, resourceAttributes } };
      return (await api.make('/apis/authorization.k8s.io/v1/subjectaccessreviews', body)).status.allowed;
    };
    assert.deepEqual(
      [await isAllowed('a'), await isAllowed('b')],
      expected,
      JSON.stringify(resourceAttributes),
    );
  }
});

test('KUBELET-2 a kubelet reads the Secrets that its pods use for images, variables and volumes, and no others', async () => {
  const ref = (name: string) => ({ name });
  const containers = [
    {
      name: 'c',
      image: 'x',
      envFrom: [{ secretRef: ref('all') }],
      env: [{ name: 'A', valueFrom: { secretKeyRef: { name: 'one', key: 'a' } } }],
    },
  ];
  const volumes = [
    { name: 'csi', csi: { driver: 'disk.example.com', nodePublishSecretRef: ref('csi') } },
    { name: 'flex', flexVolume: { driver: 'example.com/disk', secretRef: ref('flex') } },
  ];
  await api.make(`${NS}/pods`, {
    metadata: ref('secretive'),
    spec: { nodeName: 'a', imagePullSecrets: [ref('pull')], containers, volumes },
  });
  for (const name of ['pull', 'all', 'one', 'csi', 'flex', 'unused']) {
    await api.make(`${NS}/secrets`, { metadata: { name } });
    const codeFor = async (node: string) =>
      (await api.ask(`GET ${NS}/secrets/${name}`, { as: kubelet(node) })).code;
    assert.deepEqual([await codeFor('a'), await codeFor('b')], [name === 'unused' ? 403 : 200, 403], name);
  }
});
