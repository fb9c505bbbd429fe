import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { createCertificateRequest } from '@kubelab/pki/new-request';
import { fileWith } from '../testing/files.ts';
import { Harness, pod } from '../testing/harness.ts';
import { readAdmissionConfiguration } from './read-configuration.ts';

const NS = '/api/v1/namespaces/shop';
const storageClass = (name: string, more: object = {}) => ({
  metadata: { name, annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: 'example.com/disk',
  ...more,
});
const claim = (name: string, spec: object = {}) => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
});

suite('default admission plugins', () => {
  let api: Harness;
  before(async () => {
    api = await Harness.start();
    await api.namespace('shop');
  });
  after(() => api.stop());

  test('a claim without storageClassName gets the default class, but an explicit empty string is kept', async () => {
    await api.make('/apis/storage.k8s.io/v1/storageclasses', storageClass('fast'));
    const given = await api.make(`${NS}/persistentvolumeclaims`, claim('given'));
    assert.equal(given.spec.storageClassName, 'fast');
    assert.deepEqual(given.metadata.finalizers, ['kubernetes.io/pvc-protection']);
    const none = await api.make(`${NS}/persistentvolumeclaims`, claim('none', { storageClassName: '' }));
    assert.equal(none.spec.storageClassName, '');
  });

  test('missing condition times are filled in when a certificate request is approved', async () => {
    const requests = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
    const { request } = await createCertificateRequest({ commonName: 'jane' });
    const made = await api.make(requests, {
      metadata: { name: 'jane' },
      spec: {
        request: Buffer.from(request).toString('base64'),
        signerName: 'kubernetes.io/kube-apiserver-client',
        usages: ['client auth'],
      },
    });
    const approved = { type: 'Approved', status: 'True', reason: 'Known', message: 'known' };
    const body = { ...made, status: { conditions: [approved] } };
    const { json } = await api.ask(`PUT ${requests}/jane/approval`, { body });
    const [condition] = json.status.conditions;
    assert.match(condition.lastUpdateTime, /^\d{4}-\d\d-\d\dT/);
    assert.equal(condition.lastTransitionTime, condition.lastUpdateTime);
  });

  test('a bound claim can only be expanded if its storage class allows it', async () => {
    const bound = {
      ...(await api.ask(`GET ${NS}/persistentvolumeclaims/given`)).json,
      status: { phase: 'Bound' },
    };
    await api.ask(`PUT ${NS}/persistentvolumeclaims/given/status`, { body: bound });
    const bigger = { spec: { resources: { requests: { storage: '2Gi' } } } };
    const type = 'application/merge-patch+json';
    const { code, json } = await api.ask(`PATCH ${NS}/persistentvolumeclaims/given`, { body: bigger, type });
    assert.equal(code, 403, json.message);
    assert.match(json.message, /the storageclass that provisions the pvc must support resize/);
  });

  test('an Ingress without a class gets the default ingress class', async () => {
    await api.make('/apis/networking.k8s.io/v1/ingressclasses', {
      metadata: { name: 'nginx', annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } },
      spec: { controller: 'example.com/nginx' },
    });
    const backend = { service: { name: 'web', port: { number: 80 } } };
    const made = await api.make('/apis/networking.k8s.io/v1/namespaces/shop/ingresses', {
      metadata: { name: 'web' },
      spec: { defaultBackend: backend },
    });
    assert.equal(made.spec.ingressClassName, 'nginx');
  });

  test('a runtime class must exist, and its overhead and scheduling are copied to the pod', async () => {
    const unknown = await api.ask(`POST ${NS}/pods`, { body: pod('lost', { runtimeClassName: 'nope' }) });
    assert.equal(unknown.code, 403);
    assert.match(unknown.json.message, /pod rejected: RuntimeClass "nope" not found/);
    await api.make('/apis/node.k8s.io/v1/runtimeclasses', {
      metadata: { name: 'vm' },
      handler: 'vm',
      overhead: { podFixed: { cpu: '250m' } },
      scheduling: { nodeSelector: { vm: 'yes' }, tolerations: [{ key: 'vm', operator: 'Exists' }] },
    });
    const { spec } = await api.make(`${NS}/pods`, pod('boxed', { runtimeClassName: 'vm' }));
    assert.deepEqual([spec.overhead, spec.nodeSelector], [{ cpu: '250m' }, { vm: 'yes' }]);
    assert.ok(spec.tolerations.some(({ key }: { key: string }) => key === 'vm'));
    const foreign = await api.ask(`POST ${NS}/pods`, { body: pod('cheap', { overhead: { cpu: '1' } }) });
    assert.match(
      foreign.json.message,
      /Pod Overhead set without corresponding RuntimeClass defined Overhead/,
    );
  });

  test('a new node gets the not-ready taint, and its topology labels are copied to pods bound to it', async () => {
    const labels = { 'topology.kubernetes.io/zone': 'east-1', 'topology.kubernetes.io/region': 'east' };
    const node = await api.make('/api/v1/nodes', { metadata: { name: 'n1', labels } });
    await api.ask('GET /api/v1/nodes');
    assert.deepEqual(node.spec.taints, [{ key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }]);
    await api.make(`${NS}/pods`, pod('web'));
    await api.make(`${NS}/pods/web/binding`, { metadata: {}, target: { kind: 'Node', name: 'n1' } });
    const bound = (await api.ask(`GET ${NS}/pods/web`)).json;
    assert.equal(bound.spec.nodeName, 'n1');
    assert.deepEqual(bound.metadata.labels, labels);
  });

  test('a LimitRange sets container defaults, records them in an annotation, and enforces its bounds', async () => {
    await api.namespace('small');
    await api.make('/api/v1/namespaces/small/limitranges', {
      metadata: { name: 'limits' },
      spec: {
        limits: [
          { type: 'Container', default: { cpu: '500m' }, defaultRequest: { cpu: '100m' }, max: { cpu: '1' } },
          { type: 'PersistentVolumeClaim', max: { storage: '5Gi' } },
        ],
      },
    });
    await api.ask('GET /api/v1/namespaces/small/limitranges');
    const made = await api.make('/api/v1/namespaces/small/pods', pod('web'));
    assert.deepEqual(made.spec.containers[0].resources, {
      requests: { cpu: '100m' },
      limits: { cpu: '500m' },
    });
    assert.equal(
      made.metadata.annotations['kubernetes.io/limit-ranger'],
      'LimitRanger plugin set: cpu request for container c; cpu limit for container c',
    );
    const containers = [{ name: 'c', image: 'x', resources: { limits: { cpu: '2' } } }];
    const greedy = await api.ask('POST /api/v1/namespaces/small/pods', {
      body: pod('greedy', { containers }),
    });
    assert.equal(greedy.code, 403);
    assert.match(
      greedy.json.message,
      /"greedy" is forbidden: maximum cpu usage per Container is 1, but limit is 2/,
    );
    const large = claim('large', { resources: { requests: { storage: '6Gi' } } });
    const refused = await api.ask('POST /api/v1/namespaces/small/persistentvolumeclaims', { body: large });
    assert.match(
      refused.json.message,
      /maximum storage usage per PersistentVolumeClaim is 5Gi, but request is 6Gi/,
    );
  });
});

test('plugins can be disabled by name, and unknown names are rejected', async (t) => {
  const api = await Harness.start({ flags: { 'disable-admission-plugins': 'TaintNodesByCondition' } });
  t.after(() => api.stop());
  const node = await api.make('/api/v1/nodes', { metadata: { name: 'n1' } });
  assert.equal(node.spec?.taints, undefined);
  await assert.rejects(
    Harness.start({ flags: { 'enable-admission-plugins': 'NoSuchPlugin' } }),
    /unknown admission plugin: NoSuchPlugin/,
  );
});

test('off-by-default admission plugins can be enabled, and PodSecurity applies configured defaults and exemptions', async (t) => {
  const configuration = fileWith(`
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
- name: PodSecurity
  configuration:
    apiVersion: pod-security.admission.config.k8s.io/v1
    kind: PodSecurityConfiguration
    defaults: {enforce: baseline}
    exemptions: {namespaces: [kube-system]}
`);
  const enabled = ['AlwaysPullImages', 'ExtendedResourceToleration', 'DenyServiceExternalIPs'];
  const flags = { 'admission-control-config-file': configuration, 'enable-admission-plugins': enabled };
  const api = await Harness.start({ flags });
  t.after(() => api.stop());
  await api.namespace('shop');
  await api.make('/api/v1/namespaces/kube-system/serviceaccounts', { metadata: { name: 'default' } });
  const host = pod('host', { hostNetwork: true });
  assert.equal((await api.ask(`POST ${NS}/pods`, { body: host })).code, 403);
  assert.equal((await api.ask('POST /api/v1/namespaces/kube-system/pods', { body: host })).code, 201);
  const limits = { 'example.com/gpu': '1' };
  const containers = [{ name: 'c', image: 'x:1', resources: { limits } }];
  const { spec } = await api.make(`${NS}/pods`, pod('gpu', { containers }));
  assert.equal(spec.containers[0].imagePullPolicy, 'Always');
  assert.ok(spec.tolerations.some(({ key }: { key: string }) => key === 'example.com/gpu'));
  const body = { metadata: { name: 's' }, spec: { ports: [{ port: 80 }], externalIPs: ['192.0.2.1'] } };
  assert.match(
    (await api.ask(`POST ${NS}/services`, { body })).json.message,
    /Use of external IPs is denied/,
  );
});

test('a misspelled PodSecurity default is rejected, and an empty one is no default', () => {
  const read = (defaults: object) => {
    const plugins = [{ name: 'PodSecurity', configuration: { kind: 'PodSecurityConfiguration', defaults } }];
    return readAdmissionConfiguration(fileWith({ kind: 'AdmissionConfiguration', plugins }));
  };
  assert.throws(() => read({ audit: 'Baseline' }), /invalid default "Baseline": must be one of privileged/);
  assert.deepEqual(read({ enforce: '', warn: null }).podSecurity?.labels, {});
});

test('the owner reference and anti-affinity plugins take effect when they are enabled', async (t) => {
  const enabled = ['LimitPodHardAntiAffinityTopology', 'OwnerReferencesPermissionEnforcement'];
  const api = await Harness.start({ flags: { 'enable-admission-plugins': enabled } });
  t.after(() => api.stop());
  await api.namespace('shop');
  const term = { topologyKey: 'topology.kubernetes.io/zone', labelSelector: {} };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const wide = await api.ask(`POST ${NS}/pods`, { body: pod('wide', { affinity }) });
  assert.match(
    wide.json.message,
    /has TopologyKey topology\.kubernetes\.io\/zone but only key kubernetes\.io\/hostname/,
  );

  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['create', 'update'] }];
  await api.make('/apis/rbac.authorization.k8s.io/v1/clusterroles', { metadata: { name: 'writer' }, rules });
  await api.make('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'writer' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'writer' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'jane' }],
  });
  const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'u' };
  const owned = (name: string, more: object) => ({
    metadata: { name, ownerReferences: [{ ...owner, ...more }] },
  });
  const post = (body: object, as?: string) =>
    api.ask(`POST ${NS}/configmaps`, { body, ...(as === undefined ? {} : { as }) });
  assert.equal((await post(owned('free', {}), 'jane')).code, 201);
  const refusal = await post(owned('blocking', { blockOwnerDeletion: true }), 'jane');
  assert.match(refusal.json.message, /cannot set blockOwnerDeletion/);
  assert.equal((await post(owned('blocking', { blockOwnerDeletion: true }))).code, 201);
  const body = { metadata: { name: 'free', ownerReferences: [] } };
  const freed = await api.ask(`PUT ${NS}/configmaps/free`, { body, as: 'jane' });
  assert.match(freed.json.message, /cannot set an ownerRef on a resource you can't delete/);
});
