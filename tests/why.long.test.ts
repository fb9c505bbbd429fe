import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { ConfigMap, isStatus, Namespace, Node, PersistentVolumeClaim, Pod } from '@kubelab/api';
import { probeNetns } from '@kubelab/cli';
import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { must, realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { explain, findKind, gather, type Read, renderExplanation } from '@kubelab/inspect/why';
import { findBrowser, launchBrowser, openPage } from './support/browser.ts';
import { TestLab } from './support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from './support/test-image.ts';

/** Brings about real troubles on a node with containerd, and asks why. */
const busybox = findBusybox();
const netns = await probeNetns();
const skip = (busybox === undefined && 'no static busybox is installed') || (!netns.ok && netns.why);
const WAIT_MS = 120_000;

const podSpec = (container: object, spec: object = {}) => ({
  terminationGracePeriodSeconds: 1,
  containers: [{ name: 'c', image: TEST_IMAGE, ...container }],
  ...spec,
});
const sh = (script: string) => ({ command: ['sh', '-c', script] });
const closedPort = { tcpSocket: { port: 1 }, periodSeconds: 1, failureThreshold: 1 };
const noImage = { image: 'absent:1', imagePullPolicy: 'Never' };
const claim = (claimName: string) => ({ volumes: [{ name: 'd', persistentVolumeClaim: { claimName } }] });

const PODS: Readonly<Record<string, readonly [spec: object, answer: RegExp]>> = {
  image: [podSpec(noImage), /cannot get its image "absent:1"\.\n.*ErrImageNeverPull.*\nNext: .*kubelab load/],
  crash: [
    podSpec(sh('exit 3')),
    /ended with exit code 3\.\n.*\nNext: Read `kubectl -n default logs crash -c c/,
  ],
  hog: [
    podSpec(
      { ...sh('x=a; while true; do x=$x$x; done'), resources: { limits: { memory: '32Mi' } } },
      { restartPolicy: 'Never' },
    ),
    /more memory than its limit of 32Mi\.\n {2}OOMKilled, exit code 137/,
  ],
  unready: [podSpec({ readinessProbe: closedPort }), /fails its readiness probe\.\n.*Readiness probe failed/],
  dead: [
    podSpec({ livenessProbe: closedPort }),
    /killed because it failed its liveness probe\.\n.*Liveness probe failed/,
  ],
  secret: [
    podSpec({ envFrom: [{ secretRef: { name: 'login' } }] }),
    /needs the Secret login.*\n.*\n.*create secret generic login/,
  ],
  claimless: [
    podSpec({}, claim('absent')),
    /waits for a volume\. PersistentVolumeClaim absent does not exist/,
  ],
  unbound: [podSpec({}, claim('classless')), /classless has no volume[^]*"none" not found/],
  huge: [podSpec({ resources: { requests: { cpu: '1000' } } }), /fits on no node\.\n.*Insufficient cpu/],
  writer: [
    podSpec(
      {
        ...sh('dd if=/dev/zero of=/d/f bs=1M count=2; sleep 1000'),
        volumeMounts: [{ name: 'd', mountPath: '/d' }],
      },
      { volumes: [{ name: 'd', emptyDir: { sizeLimit: '1Mi' } }] },
    ),
    /wrote more into an emptyDir than its limit\.\n.*"d" exceeds the limit "1Mi"/,
  ],
};

suite('asking why', { skip, timeout: 600_000 }, () => {
  const lab = new TestLab('why');
  let client: KubeClient;
  const read: Read = <T>(path: string) =>
    client
      .raw<T>('get', path)
      .catch((error: unknown) => (isStatus(error, 'NotFound') ? undefined : Promise.reject(error)));
  const create = (place: string, name: string, fields: object, metadata: object = {}) =>
    client.raw('create', place, { metadata: { name, ...metadata }, ...fields });
  const createPod = (name: string, spec: object) =>
    create(`${CORE}/pods`, name, { spec }, { labels: { app: name } });
  const workload = (place: string, name: string, spec: object) => {
    const labels = { app: name };
    const template = { metadata: { labels }, spec };
    return create(`/apis/apps/v1/namespaces/${place}`, name, {
      spec: { selector: { matchLabels: labels }, template },
    });
  };
  const named = (name: string) => ({ name, namespace: 'default' });
  const CORE = '/api/v1/namespaces/default';

  /** Asks in this process, which is much cheaper than the command. The text is empty if nothing is wrong. */
  async function answers(word: string, wanted: RegExp, namespace = 'default'): Promise<void> {
    const [kindWord = '', name = ''] = word.split('/');
    const kind = must(await findKind(read, kindWord));
    const subject = { ...kind, namespace: kind.isNamespaced ? namespace : undefined, name };
    const ask = async () => {
      const facts = await gather(read, subject, Date.now());
      const found = explain(facts);
      assert.match(`${facts.isGone ? 'gone: ' : ''}${found ? renderExplanation(found) : ''}`, wanted);
      return true;
    };
    await eventually(`the answer about ${word}`, ask, WAIT_MS, 500);
  }

  before(async () => {
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1', '--timings', 'kubernetes'];
    await lab.ok(['up', '--driver', 'netns', '--runtime', 'containerd', ...few], { timeoutMs: 240_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, must(busybox));
    await lab.ok(['load', archive]);
    const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'test' });
    client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
    const spec = {
      storageClassName: 'none',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Mi' } },
    };
    await create(`${CORE}/persistentvolumeclaims`, 'classless', { spec });
    for (const [name, [given]] of Object.entries(PODS)) await createPod(name, given);
    for (const name of ['well', 'drained', 'deleted']) await createPod(name, podSpec({}));
  });
  after(async () => {
    client?.close();
    await lab.remove();
  });

  for (const [name, [, wanted]] of Object.entries(PODS))
    test(`the pod "${name}" is explained`, () => answers(`pod/${name}`, wanted));

  test('a pod that is gone was evicted or deleted, as its last state shows', async () => {
    for (const name of ['drained', 'deleted']) await answers(`pod/${name}`, /^$/);
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: named('drained') };
    await client.createSubresource(Pod, named('drained'), 'eviction', eviction);
    await client.delete(Pod, named('deleted'));
    await answers('pod/drained', /^gone: Pod drained was evicted through the API/);
    await answers('pod/deleted', /^gone: Pod deleted was deleted by a user or a controller/);
  });

  test('a rollout is held up by a pod, or by admission', async () => {
    await workload('default/deployments', 'stuck', podSpec(noImage));
    for (const kind of ['deployments', 'statefulsets', 'daemonsets'])
      await workload(`default/${kind}`, `no-${kind}`, podSpec({}, { serviceAccountName: 'absent' }));
    await answers(
      'deploy/stuck',
      /^Deployment stuck waits for a pod\. Container c of pod stuck-\S+ cannot get its image/,
    );
    for (const kind of ['deployments', 'statefulsets', 'daemonsets'])
      await answers(`${kind}.apps/no-${kind}`, /^The API server refuses the pods[^]*"absent" not found/);
  });

  test('a Service lacks pods, ready pods or a port', async () => {
    const cases = [
      ['nobody', 8080, /no pod has the labels that it selects\.\n.*app=nobody/],
      ['unready', 8080, /its pods are not ready\. .* fails its readiness probe/],
      ['well', 'web', /none of its pods has a port named web/],
      ['well', 8080, /^$/],
    ] as const;
    for (const [app, targetPort, wanted] of cases) {
      const name = `${app}-${targetPort}`;
      await create(`${CORE}/services`, name, {
        spec: { selector: { app }, ports: [{ port: 80, targetPort }] },
      });
      await answers(`svc/${name}`, wanted);
    }
  });

  test('a namespace waits for a finalizer, and the step that is named lets it go', async () => {
    await client.create(Namespace, { metadata: { name: 'old' }, spec: {} });
    const held = { name: 'held', namespace: 'old' };
    await client.create(ConfigMap, { metadata: { ...held, finalizers: ['example.com/keep'] } });
    await client.delete(Namespace, { name: 'old' });
    await answers('ns/old', /ConfigMap held stays until its finalizer example.com\/keep is removed/);
    const [, patch = ''] =
      /kubectl -n old patch configmaps\/held --type=json -p '(.*)'/.exec(await lab.ok(['why', 'ns/old'])) ??
      [];
    await client.patch(ConfigMap, held, JSON.parse(patch), { type: 'json' });
    await answers('ns/old', /^gone: $/);
  });

  test('a claim stays while a pod that has a node uses it', async () => {
    await createPod('holder', podSpec({}, { ...claim('classless'), nodeName: 'node-1' }));
    await answers('pod/holder', /a volume cannot be mounted/);
    await client.delete(PersistentVolumeClaim, named('classless'));
    await answers('pvc/classless', /stays until no pod uses it[^]*pods: holder/);
  });

  test("the command puts the explanation behind the scheduler's table", async () => {
    assert.match(
      await lab.ok(['why', 'default/image']),
      /^default\/image is on node-1[^]*\n\nContainer c of pod image cannot get/,
    );
    const json = JSON.parse(await lab.ok(['why', 'secret', '--json'])) as {
      node: string;
      explanation: { cause: string };
    };
    assert.deepEqual([json.node, json.explanation.cause], ['node-1', 'secret']);
    assert.match(
      (await lab.kubelab(['why', 'deplyment/web'])).stderr,
      /neither a kind of object nor a namespace/,
    );
  });

  test('the page says the same, also of a pod that is gone', {
    skip: findBrowser() === undefined,
  }, async (t) => {
    const browser = await launchBrowser(must(findBrowser()));
    t.after(() => browser.close());
    const page = await openPage(browser, (await lab.ok(['open'])).trim());
    page.setDefaultTimeout(WAIT_MS);
    for (const [name, text] of [
      ['drained', 'evicted through the API'],
      ['secret', 'needs the Secret login'],
    ]) {
      await page.evaluate(`location.hash = '#/objects/-/v1/pods/default/${name}'`);
      await page.locator('.explanation', { hasText: must(text) }).waitFor();
    }
  });

  test('a taint of the node evicts', async () => {
    const taints = [{ key: 'repair', effect: 'NoExecute' }];
    await client.patch(Node, { name: 'node-1' }, { spec: { taints } }, { type: 'merge' });
    await answers('pod/well', /^gone: Pod well was evicted by a NoExecute taint/);
  });
});
