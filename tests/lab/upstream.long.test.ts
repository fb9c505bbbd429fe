import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { execute, must, TestLab } from '../support/lab.ts';
import { namesIn, recordLab } from '../support/recording.ts';
import { UPSTREAM_DIR, withoutUpstream } from '../support/upstream.ts';

const WAIT_MS = 120_000;
const LONG = { timeoutMs: 400_000 };
const SMALL = ['--nodes=1', '--timings=kubernetes'];
const FROM = `--upstream-dir=${UPSTREAM_DIR}`;

function newLab(name: string): TestLab {
  const lab = new TestLab(name);
  lab.kubectlPath = join(UPSTREAM_DIR, 'kubectl');
  after(() => lab.remove());
  return lab;
}

async function rollsOut(lab: TestLab, replicas: number): Promise<void> {
  await lab.kubectlOk(['scale', 'deployment/web', `--replicas=${replicas}`]);
  await lab.kubectlOk(['rollout', 'status', 'deployment/web', '--timeout=110s']);
}

function becomes(lab: TestLab, words: readonly string[], wanted: RegExp): Promise<unknown> {
  return eventually(
    `${words.join(' ')} shows ${wanted}`,
    async () => wanted.test(await lab.kubectlOk(words)),
    WAIT_MS,
    1000,
  );
}

async function refuses(lab: TestLab, words: readonly string[], sentence: RegExp): Promise<void> {
  const { code, stderr } = await lab.kubelab(words);
  assert.notEqual(code, 0);
  assert.match(stderr, sentence);
}

/** UP-1: returns the addresses on which the lab's upstream programs listen. */
async function listeners(lab: TestLab): Promise<Set<string>> {
  const { members } = await lab.status();
  const lines = must('ss', await execute('ss', ['-ltnpH'])).split('\n');
  const own = lines.filter((line) =>
    members.some((member) => 'program' in member && line.includes(`pid=${member.pid},`)),
  );
  return new Set(own.map((line) => line.split(/\s+/)[3]?.replace(/:\d+$/, '') ?? ''));
}

const CLAIM = JSON.stringify({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data' },
  spec: {
    storageClassName: 'shared',
    accessModes: ['ReadWriteMany'],
    resources: { requests: { storage: '1Gi' } },
  },
});

suite('a hollow lab with upstream Kubernetes binaries', { skip: withoutUpstream }, () => {
  const lab = newLab('upstream-hollow');

  test("with --upstream=all, the components apply the user's flags, run a Deployment and listen only on loopback", async () => {
    const arg = '--apiserver-arg=service-node-port-range=31000-31009';
    await lab.ok(
      ['up', '--driver=hollow', ...SMALL, '--etcd=1', '--apiservers=1', '--upstream=all', FROM, arg],
      LONG,
    );
    assert.match(await lab.kubectlOk(['version']), /Server Version: v1\.34/);
    await lab.kubectlOk(['create', 'deployment', 'web', '--image=web']);
    await rollsOut(lab, 2);
    await lab.kubectlOk(['expose', 'deployment/web', '--port=80', '--type=NodePort']);
    assert.match(await lab.kubectlOk(['get', 'service/web']), /80:3100\d/);
    assert.deepEqual(await listeners(lab), new Set(['127.0.0.1']));
    const leaders = (await lab.status()).members.filter(({ role }) => role === 'leader');
    assert.deepEqual(
      leaders.map(({ name }) => name),
      ['etcd-1', 'controller-manager-1', 'scheduler-1'],
    );
  });

  test('kubelab record decodes the protobuf objects that the upstream kube-apiserver stores in etcd', async () => {
    const recording = await recordLab(lab);
    assert.deepEqual(namesIn(recording, '/apis/apps/v1/namespaces/default/deployments'), ['web']);
    assert.doesNotMatch(recording.missing.join(), /Versions of|All objects/);
  });

  test("a claim of the lab's storage class gets a volume, which is deleted with the claim", async () => {
    await lab.kubectlOk(['create', '-f', '-'], { input: CLAIM });
    await becomes(lab, ['get', 'pvc/data'], /Bound/);
    await lab.kubectlOk(['delete', 'pvc/data']);
    await becomes(lab, ['get', 'pv'], /^$/);
  });

  test("commands that need kubelab's own components fail with an explanation, and invalid flags are rejected", async () => {
    const pod = await lab.kubectlOk(['get', 'pods', '-o', 'jsonpath={.items[0].metadata.name}']);
    assert.match((await lab.kubelab(['why', pod])).stderr, /only kubelab's own scheduler keeps a table/);
    await refuses(lab, ['trace', 'deployment/web'], /only kubelab's own API server keeps traces/);
    await refuses(lab, ['backup', join(lab.home, 'lab.tar')], /kubelab's own components/);
    await refuses(lab, ['cut', 'etcd-1'], /only kubelab's own programs can be cut off/);
    await refuses(lab, ['up', '--scheduler-arg=no-such=1'], /unknown flag: --no-such/);
    await refuses(lab, ['up', '--etcd-arg=no-such=1'], /not defined: -no-such/);
    await refuses(lab, ['up', '--upstream=none'], /cannot read its files/);
  });

  test('a killed component stays down until it is started, and the lab survives a restart', async () => {
    await lab.ok(['kill', 'apiserver-1']);
    assert.equal((await lab.status()).members.find(({ kind }) => kind === 'apiserver')?.state, 'down');
    await lab.ok(['start', 'apiserver-1']);
    await lab.ok(['stop'], LONG);
    await lab.ok(['start'], LONG);
    await rollsOut(lab, 3);
  });

  for (const parts of ['etcd,apiserver', 'etcd,scheduler,controller-manager'])
    test(`existing pods survive a switch to --upstream=${parts}`, async () => {
      const pods = () => lab.kubectlOk(['get', 'pods', '-o', 'name']);
      const before = (await pods()).trim().split('\n');
      await lab.ok(['up', `--upstream=${parts}`, FROM], LONG);
      await rollsOut(lab, before.length + 1);
      const now = await pods();
      assert.deepEqual(
        before.filter((pod) => !now.includes(pod)),
        [],
      );
    });
});

suite('a lab on an existing etcd cluster', { skip: withoutUpstream }, () => {
  const [owner, guest] = [newLab('upstream-store'), newLab('upstream-guest')];
  const hollow = ['up', '--driver=hollow', ...SMALL, '--apiservers=1'];

  test("--store rejects an etcd cluster while another cluster's API servers use it, and accepts it once they stop", async () => {
    await owner.ok([...hollow, '--etcd=1', '--upstream=etcd', FROM], LONG);
    await owner.kubectlOk(['create', 'configmap', 'kept', '--from-literal=from=before']);
    const variables = await owner.ok(['env']);
    const value = (name: string) => new RegExp(`ETCDCTL_${name}='?([^'\n]+)`).exec(variables)?.[1];
    const store = [
      `--store=${value('ENDPOINTS')}`,
      `--store-ca-file=${value('CACERT')}`,
      `--store-cert-file=${value('CERT')}`,
      `--store-key-file=${value('KEY')}`,
    ];
    await refuses(guest, [...hollow, ...store], /in use by the API servers of another cluster/);
    for (const member of ['node-1', 'scheduler-1', 'controller-manager-1', 'apiserver-1'])
      await owner.ok(['stop', member]);
    await eventually('the lab starts', () => guest.ok([...hollow, ...store], LONG), WAIT_MS, 2000);
    assert.match(await guest.kubectlOk(['get', 'configmap/kept', '-o', 'yaml']), /from: before/);
    assert.ok((await guest.status()).members.every(({ kind }) => kind !== 'etcd'));
  });
});

const withoutRoot = process.getuid?.() !== 0 && 'nodes in namespaces need root';

suite('netns nodes with upstream Kubernetes binaries', { skip: withoutUpstream || withoutRoot }, () => {
  const lab = newLab('upstream-netns');

  test('with --upstream=all and three etcd members, the demo app runs, and the API server can proxy to the kubelet', async () => {
    await lab.ok(
      ['up', '--driver=netns', ...SMALL, '--etcd=3', '--apiservers=1', '--upstream=all', FROM],
      LONG,
    );
    const addresses = await listeners(lab);
    assert.equal(addresses.size, 6);
    for (const address of addresses) assert.match(address, /^10\.89\./);
    // The demo is a Deployment behind a Service, from an image that kubelab makes itself.
    await lab.ok(['demo'], LONG);
    assert.match(
      await lab.kubectlOk(['get', '--raw', '/api/v1/nodes/node-1/proxy/pods']),
      /"namespace":"[a-z-]*demo"/,
    );
  });
});
