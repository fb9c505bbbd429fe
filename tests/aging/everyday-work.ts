/**
 * One round of work that uses every controller, the kubelets, DNS, Ingress and the dashboard, and checks each
 * result.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { LabFolder, openFolder } from '@kubelab/lab';
import { balancerOf, fromHost } from '@kubelab/lab/plan';
import { createCertificateRequest } from '@kubelab/pki/new-request';
import { probeNetns } from '../../packages/lab/src/drivers/netns/probe.ts';
import { NO_FAKETIME } from '../support/aging-lab.ts';
import { visitPage } from '../support/control.ts';
import { checkGarbageCollection } from '../support/garbage-collection.ts';
import { execute, installedKubectls, type TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

export const WAIT_MS = 180_000;
const WAIT = `--timeout=${WAIT_MS / 1000}s`;
const TOKEN_FILE = '/var/run/tokens/token';

const soon = <T>(what: string, check: () => Promise<T>) => eventually(what, check, WAIT_MS, 1000);

/** Returns why this machine cannot run an aging lab with containers, or false. */
export async function unavailable(): Promise<string | false> {
  const netns = await probeNetns();
  if (!netns.ok) return netns.why;
  if (installedKubectls([]).size === 0) return 'no kubectl is installed';
  return findBusybox() === undefined ? 'no static busybox is installed' : NO_FAKETIME;
}

/** The commands of one round, in its own namespace. */
function roundOf(lab: TestLab, name: string) {
  const kubectl = (line: string, ...more: string[]) =>
    lab.kubectlOk([`--namespace=${name}`, ...line.split(' '), ...more], { timeoutMs: 2 * WAIT_MS });
  return {
    lab,
    name,
    kubectl,
    create: (object: object) => lab.kubectlOk(['create', '-f', '-'], { input: JSON.stringify(object) }),
    /** Waits until a field of an object, given as a JSONPath, matches. */
    expect: (object: string, field: string, wanted: RegExp) =>
      soon(`${field} of ${object} matches ${wanted}`, async () => {
        assert.match(await kubectl(`get ${object} -o`, `jsonpath={${field}}`), wanted);
        return true;
      }),
    expectGone: (object: string) =>
      soon(`${object} is deleted`, async () => (await kubectl(`get ${object} --ignore-not-found`)) === ''),
  };
}

type Round = ReturnType<typeof roundOf>;

/**
 * Creates what stays in the lab for its whole life: a pod with a short-lived token and some data, and a
 * CronJob.
 */
export async function moveIn(lab: TestLab, schedule = '0 * * * *'): Promise<void> {
  const { kubectl, create } = roundOf(lab, 'default');
  const archive = join(lab.home, 'web.tar');
  await writeTestImage(archive, findBusybox() ?? '');
  await lab.ok(['load', archive]);

  const token = { serviceAccountToken: { path: 'token', expirationSeconds: 600 } };
  const volumeMounts = [
    { name: 'token', mountPath: '/var/run/tokens' },
    { name: 'data', mountPath: '/data' },
  ];
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
  await create({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'resident' },
    spec: {
      selector: { matchLabels: { app: 'resident' } },
      template: {
        metadata: { labels: { app: 'resident' } },
        spec: {
          containers: [{ name: 'resident', image: TEST_IMAGE, volumeMounts }],
          volumes: [{ name: 'token', projected: { sources: [token] } }],
        },
      },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  });
  await kubectl(`create cronjob regular --image=${TEST_IMAGE}`, `--schedule=${schedule}`, '--', 'true');

  await kubectl(`rollout status statefulset/resident ${WAIT}`);
  await kubectl('exec resident-0 -- sh -c', 'echo kept >/data/file');
}

export async function doEverydayWork(lab: TestLab & { readonly nowMs: number }, name: string): Promise<void> {
  const round = roundOf(lab, name);
  const nowMs = () => lab.nowMs;
  await round.kubectl(`create namespace ${name}`);
  await round.expect('serviceaccount/default', '.metadata.name', /default/);
  const manifest = await readFile(join(import.meta.dirname, 'everyday.yaml'), 'utf8');
  await lab.kubectlOk(['apply', `--namespace=${name}`, '-f', '-'], {
    input: manifest.replaceAll('NAME', name),
  });

  await checkResidents(lab, nowMs);
  await checkAccounts(round, nowMs);
  await checkGarbageCollection(lab, name);
  await checkWorkloads(round);
  await checkNetwork(round);
  await checkNewNode(round);
  await checkDashboard(round);

  const clusterScoped = ['volumeattributesclass', 'clusterrole', 'servicecidr'].map(
    (kind) => `${kind}/${name}`,
  );
  await round.kubectl(`delete ${clusterScoped.join(' ')} namespace/${name} ${WAIT}`);
  await round.expect('pv', '.items[*].spec.claimRef.namespace', /^default$/);
  assert.doesNotMatch(await lab.ok(['status', '--json']), /failingWatches|uncheckedWatches|problems/);
}

async function checkResidents(lab: TestLab, nowMs: () => number): Promise<void> {
  const { kubectl } = roundOf(lab, 'default');
  assert.equal(await soon('the pod runs', () => kubectl('exec resident-0 -- cat /data/file')), 'kept\n');

  await soon("the pod's token is valid", async () => {
    const spec = { token: await kubectl(`exec resident-0 -- cat ${TOKEN_FILE}`) };
    const input = JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec });
    const words = ['create', '-f', '-', '-o', 'jsonpath={.status.authenticated}'];
    return (await lab.kubectlOk(words, { input })) === 'true';
  });

  await soon('the CronJob was scheduled or created within the last hour', async () => {
    const fields = 'jsonpath={.metadata.creationTimestamp} {.status.lastScheduleTime}';
    const times = (await kubectl('get cronjob regular -o', fields)).split(' ').map(Date.parse);
    return times.some((timeMs) => nowMs() - timeMs <= 3_600_000);
  });
}

async function checkAccounts({ name, kubectl, create, expect, expectGone }: Round, nowMs: () => number) {
  await expect('configmap/kube-root-ca.crt', '.data', /BEGIN CERTIFICATE/);
  await expect('secret/robot', '.data.token', /./);
  await expect('clusterrole/view', '.rules', new RegExp(`${name}.example.test`));
  await expect('quota/accounts', '.status.used', /"2"/);
  await kubectl('delete serviceaccount robot');
  await expect('quota/accounts', '.status.used', /"1"/);

  const { request } = await createCertificateRequest({ commonName: name });
  await create({
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name },
    spec: {
      request: Buffer.from(request).toString('base64'),
      signerName: 'kubernetes.io/kube-apiserver-client',
      usages: ['client auth'],
    },
  });
  await kubectl(`certificate approve ${name}`);
  await expect(`csr/${name}`, '.status.certificate', /./);
  await soon('the requests of earlier hours are deleted', async () => {
    // A request is kept for an hour after its approval, which can be long after its creation if the clock
    // advanced in between.
    const times = '{.metadata.creationTimestamp} {.status.conditions[*].lastUpdateTime}';
    const requests = await kubectl('get csr -o', `jsonpath={range .items[*]}{.metadata.name} ${times};{end}`);
    const isRecent = (time: string) => nowMs() - Date.parse(time) < 3_900_000;
    const old = requests.split(';').filter((line) => line !== '' && !line.split(' ').slice(1).some(isRecent));
    assert.deepEqual(old, []);
    return true;
  });

  const secret = { name: 'bootstrap-token-abcdef', namespace: 'kube-system' };
  await create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: secret,
    type: 'bootstrap.kubernetes.io/token',
    stringData: {
      'token-id': 'abcdef',
      'token-secret': '0123456789abcdef',
      'usage-bootstrap-signing': 'true',
    },
  });
  await expect('-n kube-public configmap/cluster-info', '.data', /jws-kubeconfig-abcdef/);
  const expired = JSON.stringify({ stringData: { expiration: new Date(nowMs() - 1000).toISOString() } });
  await kubectl(`patch -n kube-system secret/${secret.name} -p ${expired}`);
  await expectGone(`-n kube-system secret/${secret.name}`);
}

async function checkWorkloads({ kubectl, expect, expectGone }: Round): Promise<void> {
  await expect('deployment/web', '.status.availableReplicas', /^2$/);
  await expect('pdb/web', '.status.disruptionsAllowed', /^1$/);
  await expect('statefulset/db', '.status.readyReplicas', /^1$/);
  await expect('daemonset/agent', '.status.numberReady', /^1$/);
  await expect('rc/legacy', '.status.readyReplicas', /^1$/);
  await expect('resourceclaims', '.items[*].metadata.name', /^device-/);
  await expectGone('job/once');

  await kubectl('patch pvc data-db-0 -p {"spec":{"resources":{"requests":{"storage":"2Mi"}}}}');
  await expect('pvc/data-db-0', '.status.capacity.storage', /^2Mi$/);
  await kubectl('logs db-0');
}

async function checkNetwork({ lab, name, kubectl, expect }: Round): Promise<void> {
  await expect('service/web', '.status.loadBalancer.ingress[0].ip', /^\d/);
  await expect('endpoints/web', '.subsets[0].addresses[1].ip', /^\d/);
  await expect('endpointslices -l kubernetes.io/service-name=manual', '.items[*].endpoints', /192\.0\.2\.1/);
  await expect(`servicecidr/${name}`, '.status.conditions[0].status', /True/);

  const request = `exec -n default resident-0 -- timeout 5 wget -qO- http://web.${name}:8000/cgi-bin/who`;
  assert.match(await soon('a pod reaches the Service by name', () => kubectl(request)), /^web-/);

  const { plan } = await openFolder(new LabFolder(lab.name, lab.home));
  const url = `http://${fromHost(plan, balancerOf(plan), 'web')}/cgi-bin/who`;
  await soon('the Ingress leads to the Service', async () => {
    const { stdout } = await execute('curl', ['-sm5', '-H', `Host: ${name}.kubelab.localhost`, url]);
    return stdout.startsWith('web-');
  });
}

/**
 * Registers a node that has no kubelet, so that the controllers of nodes have work while the real nodes are
 * left alone.
 */
async function checkNewNode({ name, kubectl, create, expect, expectGone }: Round): Promise<void> {
  await create({ apiVersion: 'v1', kind: 'Node', metadata: { name }, spec: { unschedulable: true } });
  await expect(`node/${name}`, '.spec.podCIDR', /^\d/);
  await expect(`node/${name}`, '.spec.taints', /node.kubernetes.io\/unschedulable/);

  await kubectl(`run stranded --image=${TEST_IMAGE} --overrides={"spec":{"nodeName":"${name}"}}`);
  await kubectl(`taint node ${name} example.test/leave:NoExecute`);
  await expect('pod/stranded', '.metadata.deletionTimestamp', /./);

  await kubectl(`delete node ${name}`);
  await expectGone('pod/stranded');
}

async function checkDashboard({ lab, name }: Round): Promise<void> {
  const { origin, headers, read } = await visitPage((await lab.ok(['open'])).trim());
  assert.ok((await read()).members.every(({ state }) => state === 'running'));
  const pods = await fetch(`${origin}/k8s/api/v1/namespaces/${name}/pods`, { headers });
  assert.match(await pods.text(), /"db-0"/);
}
