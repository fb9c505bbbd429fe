import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { installedKubectls, TestLab } from '../support/lab.ts';

/** Tests moving a lab's objects to another cluster, and a whole lab to another machine. */
const kubectl = [...installedKubectls(['1.33', '1.32', '1.31', '1.30']).values()][0];
const SMALL = ['--driver', 'hollow', '--etcd', '1', '--apiservers', '1', '--nodes', '1'];

const DEFINITION = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: tabs.stable.example.com}
spec:
  group: stable.example.com
  scope: Namespaced
  names: {plural: tabs, singular: tab, kind: Tab}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-preserve-unknown-fields: true}}}}
`;
const OBJECTS = `
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}, data: {a: "yes", b: "010", c: "two\\nlines"}}
---
{apiVersion: v1, kind: Secret, metadata: {name: key, namespace: shop}, stringData: {a: b}}
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: stable.example.com/v1, kind: Tab, metadata: {name: nightly, namespace: shop}, spec: {cron: "* * * * *", "on": "no"}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "nothing:1"}]}
`;

interface Item {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: unknown };
  readonly spec?: { readonly clusterIP?: string; readonly clusterIPs?: readonly string[] };
  readonly data?: unknown;
}

suite('export and backup', {
  timeout: 300_000,
  skip: kubectl === undefined ? 'no kubectl is installed' : false,
}, () => {
  const [first, second] = [new TestLab('first'), new TestLab('second')];
  for (const lab of [first, second]) lab.kubectlPath = kubectl ?? 'kubectl';
  after(async () => {
    await Promise.all([first.remove(), second.remove()]);
  });
  const established = ['wait', '--for=condition=Established', 'crd', '--all', '--timeout=20s'];

  /** Returns the objects that the user created. Objects that exist in every cluster are left out. */
  const contents = async (lab: TestLab) => {
    const kinds = 'deployments,services,configmaps,tabs';
    const { items } = await lab.json<{ items: Item[] }>(['get', kinds, '--namespace=shop']);
    return items
      .filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt')
      .map(({ kind, metadata, spec, data }) => {
        const { clusterIP: _, clusterIPs: __, ...own } = spec ?? {};
        return { kind, name: metadata.name, labels: metadata.labels, spec: own, data };
      });
  };

  test('applying an export to an empty lab recreates the same objects', async () => {
    await first.ok(['up', ...SMALL]);
    await first.kubectlOk(['apply', '-f', '-'], { input: DEFINITION });
    await first.kubectlOk(established);
    await first.kubectlOk(['apply', '-f', '-'], { input: OBJECTS });
    const folder = join(first.home, 'export');
    assert.match(
      await first.ok(['export', folder]),
      new RegExp(`6 objects of lab "${first.name}"[^]*1 Secrets are left out`),
    );
    const again = await first.kubelab(['export', folder]);
    assert.equal(again.code, 2);
    assert.match(again.stderr, /is not empty/);

    await second.ok(['up', ...SMALL]);
    await second.kubectlOk(['apply', '-R', '-f', join(folder, '1-definitions')]);
    await second.kubectlOk(established);
    await second.kubectlOk(['apply', '-R', '-f', folder]);
    const before = await contents(first);
    assert.equal(before.length, 4);
    assert.deepEqual(await contents(second), before);
    const rollout = ['rollout', 'status', 'deployment/web', '--namespace=shop', '--timeout=60s'];
    await second.kubectlOk(rollout);
  });

  test('a backup restored under another name gives an identical lab next to the original', async () => {
    const volume = 'data/shared-volumes/pvc-1';
    await mkdir(join(first.folder, volume), { recursive: true });
    await writeFile(join(first.folder, volume, 'notes'), 'kept');
    const file = join(first.home, 'lab.backup');
    await first.ok(['backup', file]);
    assert.equal((await stat(file)).mode & 0o777, 0o600);

    const taken = await first.bare(['restore', file]);
    assert.equal(taken.code, 2);
    assert.match(taken.stderr, /already exists[\s\S]*--name/);

    await second.ok(['down']);
    await second.ok(['restore', file]);
    assert.deepEqual(await contents(second), await contents(first));
    assert.equal(await readFile(join(second.folder, volume, 'notes'), 'utf8'), 'kept');
    await second.kubectlOk(['scale', 'deployment/web', '--namespace=shop', '--replicas=2']);
    const rollout = ['rollout', 'status', 'deployment/web', '--namespace=shop', '--timeout=30s'];
    await second.kubectlOk(rollout);
  });

  test('kubelab restore rejects a truncated backup or a file that is not a backup, and leaves no files behind', async () => {
    const whole = await readFile(join(first.home, 'lab.backup'));
    const cut = join(first.home, 'cut.backup');
    await writeFile(cut, whole.subarray(0, whole.length - 1000));
    const other = join(first.home, 'other.backup');
    await writeFile(other, 'a letter');
    for (const [file, message] of [
      [cut, /is damaged: unexpected end of file/],
      [other, /is not a lab backup, or is damaged/],
    ] as const) {
      const { code, stderr } = await first.bare(['restore', file, '--name', 'third']);
      assert.equal(code, 1);
      assert.match(stderr, message);
    }
    assert.deepEqual(
      (await readdir(first.home)).filter((name) => /third|restore/.test(name)),
      [],
    );
  });
});
