import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { defaultCorefile } from '@kubelab/api/cluster-dns';
import { parse } from 'yaml';
import { isUsersObject, withoutManagedEndpoints, withoutUnusedGateways } from './cluster-objects.ts';
import { fileOf } from './export-layout.ts';
import { manifestText } from './manifest-text.ts';
import { boundToLab, type Manifest, portable } from './manifest.ts';

const LAB = { storageClass: 'standard', tolerationSeconds: [30] };

function manifest(kind: string, fields: Partial<Manifest> = {}, apiVersion = 'v1'): Manifest {
  const { metadata, ...rest } = fields;
  return { apiVersion, kind, metadata: { name: 'web', namespace: 'shop', ...metadata }, ...rest };
}

suite('exporting objects as manifests for another cluster', () => {
  test('exporting a Service removes the fields that the cluster assigned, but not those that its author set', () => {
    const spec = {
      clusterIP: '10.96.0.7',
      clusterIPs: ['10.96.0.7'],
      ipFamilies: ['IPv4'],
      ipFamilyPolicy: 'SingleStack',
      type: 'NodePort',
      ports: [{ port: 80, nodePort: 30001 }],
    };
    const given = portable(manifest('Service', { spec, status: { loadBalancer: {} } }), LAB);
    assert.deepEqual(given, manifest('Service', { spec: { type: 'NodePort', ports: [{ port: 80 }] } }));
    const owned = { 'k:{"port":80,"protocol":"TCP"}': { 'f:nodePort': {} } };
    const managedFields = [{ fieldsV1: { 'f:spec': { 'f:ports': owned } } }];
    const chosen = portable(manifest('Service', { spec, metadata: { name: 'web', managedFields } }), LAB);
    assert.deepEqual(chosen.spec?.ports, spec.ports);
    const headless = portable(manifest('Service', { spec: { clusterIP: 'None' } }), LAB);
    assert.deepEqual(headless.spec, { clusterIP: 'None' });
  });

  test("exporting a Service omits an assigned node port, even if its author chose another port's", () => {
    const ports = [
      { port: 53, protocol: 'TCP', nodePort: 31234 },
      { port: 53, protocol: 'UDP', nodePort: 30053 },
      { port: 80, protocol: 'TCP', nodePort: 32345 },
      { port: 443, protocol: 'TCP', nodePort: 30443 },
    ];
    const owning = (owned: object) => ({ fieldsV1: { 'f:spec': { 'f:ports': owned } } });
    const managedFields = [
      { fieldsV1: { 'f:metadata': { 'f:labels': {} } } },
      owning({
        'k:{"port":53,"protocol":"TCP"}': { '.': {}, 'f:port': {} },
        'k:{"port":53,"protocol":"UDP"}': { '.': {}, 'f:port': {}, 'f:nodePort': {} },
        'k:{"port":80,"protocol":"TCP"}': { '.': {}, 'f:port': {} },
      }),
      owning({ 'k:{"port":443,"protocol":"TCP"}': { 'f:nodePort': {} } }),
    ];
    const service = manifest('Service', { spec: { ports }, metadata: { name: 'dns', managedFields } });

    assert.deepEqual(portable(service, LAB).spec?.ports, [
      { port: 53, protocol: 'TCP' },
      { port: 53, protocol: 'UDP', nodePort: 30053 },
      { port: 80, protocol: 'TCP' },
      { port: 443, protocol: 'TCP', nodePort: 30443 },
    ]);
  });

  test('exporting a pod removes its nodeName, its token volume and the default tolerations', () => {
    const toleration = { key: 'node.kubernetes.io/not-ready', tolerationSeconds: 30 };
    const own = { key: 'node.kubernetes.io/not-ready', tolerationSeconds: 7 };
    const spec = {
      nodeName: 'node-1',
      priority: 0,
      containers: [{ name: 'c', volumeMounts: [{ name: 'kube-api-access-abcde' }] }],
      volumes: [{ name: 'kube-api-access-abcde' }, { name: 'data' }],
      tolerations: [toleration, own],
    };
    assert.deepEqual(portable(manifest('Pod', { spec }), LAB).spec, {
      containers: [{ name: 'c' }],
      volumes: [{ name: 'data' }],
      tolerations: [own],
    });
  });

  test('exporting a Job removes its generated selector', () => {
    const labels = { 'batch.kubernetes.io/controller-uid': '1', 'job-name': 'web', app: 'a' };
    const spec = { selector: { matchLabels: {} }, template: { metadata: { labels }, spec: {} } };
    const job = portable(manifest('Job', { spec }, 'batch/v1'), LAB);
    assert.deepEqual(job.spec, { template: { metadata: { labels: { app: 'a' } }, spec: {} } });
  });

  test('exporting a PersistentVolumeClaim removes volumeName only if the controller set it', () => {
    const spec = { volumeName: 'pvc-1', storageClassName: 'standard', accessModes: [] };
    const annotations = { 'pv.kubernetes.io/bound-by-controller': 'yes' };
    const bound = manifest('PersistentVolumeClaim', { spec, metadata: { name: 'web', annotations } });
    assert.deepEqual(portable(bound, LAB).spec, { accessModes: [] });
    const named = portable(manifest('PersistentVolumeClaim', { spec }), LAB);
    assert.equal(named.spec?.volumeName, 'pvc-1');
  });

  test('exporting a custom resource removes only its status, even if its kind is named like a built-in kind', () => {
    const spec = { clusterIP: 'mine', nodeName: null };
    const own = manifest('Service', { spec, status: {} }, 'example.com/v1');
    assert.deepEqual(portable(own, LAB), manifest('Service', { spec }, 'example.com/v1'));
  });

  test('exporting removes ingressClassName: kubelab from an Ingress, and skips unmodified default objects', () => {
    const classOf = (ingressClassName: string) =>
      portable(manifest('Ingress', { spec: { ingressClassName } }, 'networking.k8s.io/v1'), LAB).spec;
    assert.deepEqual([classOf('kubelab'), classOf('nginx')], [{}, { ingressClassName: 'nginx' }]);
    const namespace = (labels: object) =>
      manifest('Namespace', {
        metadata: { name: 'default', labels: { 'kubernetes.io/metadata.name': 'default', ...labels } },
      });
    const storageClass = (name: string) =>
      manifest('StorageClass', { metadata: { name }, provisioner: 'node.storage.kubelab.dev' });
    const account = manifest('ServiceAccount', {
      metadata: { name: 'default' },
      automountServiceAccountToken: false,
    });
    const objects = [
      namespace({}),
      storageClass('standard'),
      namespace({ a: 'b' }),
      storageClass('fast'),
      account,
    ];
    assert.deepEqual(objects.map(isUsersObject), [false, false, true, true, true]);
    assert.match(boundToLab(storageClass('fast')) ?? '', /fast uses the lab's provisioner/);
  });

  test('only objects that users created are exported', () => {
    const owned = {
      name: 'web',
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: '1', controller: true },
      ],
    };
    assert.equal(isUsersObject(manifest('ReplicaSet', { metadata: owned }, 'apps/v1')), false);
    assert.equal(isUsersObject(manifest('ConfigMap', { metadata: { name: 'kube-root-ca.crt' } })), false);
    const corefile = (more: string) => ({
      metadata: { name: 'coredns', namespace: 'kube-system' },
      data: {
        Corefile: defaultCorefile('cluster.local') + more,
      },
    });
    assert.equal(isUsersObject(manifest('ConfigMap', corefile(''))), false);
    assert.equal(isUsersObject(manifest('ConfigMap', corefile('a.test {\n    whoami\n}\n'))), true);
    assert.equal(isUsersObject(manifest('Secret', { type: 'kubernetes.io/service-account-token' })), false);
    assert.equal(isUsersObject(manifest('ServiceAccount', { metadata: { name: 'default' } })), false);
    const member = { name: 'etcd-1', annotations: { 'kubelab.dev/member': 'etcd-1' } };
    assert.equal(isUsersObject(manifest('Pod', { metadata: member })), false);
    assert.equal(isUsersObject(manifest('Deployment', {}, 'apps/v1')), true);
    const [made, service] = [manifest('Endpoints'), manifest('Service', { spec: { selector: {} } })];
    assert.deepEqual(withoutManagedEndpoints([made, service]), [service]);
    assert.deepEqual(withoutManagedEndpoints([made, manifest('Service', { spec: {} })])[0], made);
    const group = 'gateway.networking.k8s.io';
    const definition = manifest('CustomResourceDefinition', { spec: { group } }, 'apiextensions.k8s.io/v1');
    assert.deepEqual(withoutUnusedGateways([definition, service]), [service]);
    const gateway = manifest('Gateway', {}, `${group}/v1`);
    assert.deepEqual(withoutUnusedGateways([definition, gateway]), [definition, gateway]);
  });

  test('exported strings such as "yes" and "12:30" are parsed as strings in both YAML 1.1 and 1.2', () => {
    const data = {
      a: 'yes',
      b: '12:30',
      c: '0o7',
      d: '<<',
      e: '=',
      f: 'two\nlines\n',
      g: '2001-01-01',
      n: 'n',
    };
    const text = manifestText(manifest('ConfigMap', { data }));
    for (const version of ['1.1', '1.2'] as const)
      assert.deepEqual((parse(text, { version }) as Manifest).data, data);
    assert.match(text, /d: "<<"\n/);
  });

  test('file paths sort in the order in which the files must be applied, and long names are shortened', () => {
    const long = fileOf(manifest('ConfigMap', { metadata: { name: 'x'.repeat(253) } }), 'configmaps');
    assert.ok((long.split('/').at(-1) ?? '').length <= 255);
    assert.equal(fileOf(manifest('Pod'), 'pods'), '4-last/shop/pods/web.yaml');
    assert.equal(
      fileOf(manifest('Tab', {}, 'example.com/v1'), 'tabs'),
      '3-namespaces/shop/tabs.example.com/web.yaml',
    );
  });
});
