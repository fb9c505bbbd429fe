// needs: engine
import assert from 'node:assert/strict';
import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { findProgram } from '../../packages/lab/src/entries/processes.ts';
import { visitPage } from '../support/control.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import type { Pod } from '../support/objects.ts';

// The tests stop the control plane by editing its manifests, which the fault log does not record.
expectWarnings(FAILING_PODS, /connection refused/);

/** Tests container labs whose control plane runs as pods, including their backups. */
const kubectl = [...installedKubectls(['1.30', '1.31', '1.32', '1.33']).values()].at(-1);
/** etcdctl is copied to the node, so the host's binary can only be used on Linux. */
const etcdctl = process.platform === 'linux' ? await findProgram('etcdctl') : undefined;
const SMALL = ['--driver', 'docker', '--etcd', '1', '--apiservers', '1', '--nodes', '1'];

suite('a static-pod control plane on the docker driver', {
  skip: kubectl === undefined ? 'no kubectl is installed' : await reserveEngine(),
  timeout: 900_000,
}, () => {
  const lab = new TestLab('podstest');
  lab.kubectlPath = kubectl ?? '';
  let stopEngine = () => Promise.resolve();
  before(async () => {
    stopEngine = await startEngine();
  });
  after(async () => {
    await lab.remove();
    await stopEngine();
  });
  const stateOf = async (member: string) =>
    (await lab.status()).members.find(({ name }) => name === member)?.state;

  test('control plane components run as static pods, and the scheduler stops when its manifest is moved away', async () => {
    await lab.ok(['up', ...SMALL, '--control-plane', 'pods'], { timeoutMs: 400_000 });
    const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods', '-n', 'kube-system']);
    const hosted = items
      .filter(({ spec }) => spec.nodeName === 'node-1')
      .map(({ metadata }) => metadata.name);
    for (const name of ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'])
      assert.ok(hosted.includes(`${name}-node-1`), name);
    assert.match(
      await lab.kubectlOk(['logs', '-n', 'kube-system', 'etcd-node-1']),
      /"component":"etcd-lite"/,
    );
    const folder = '/etc/kubernetes';
    await lab.ok(['shell', 'node-1', '--', 'mv', `${folder}/manifests/kube-scheduler.yaml`, folder]);
    await eventually('it is down', async () => (await stateOf('scheduler-1')) === 'down', 60_000);
    await lab.ok(['start', 'scheduler-1']);
    await eventually('it runs', async () => (await stateOf('scheduler-1')) === 'running', 60_000);
  });

  test('the dashboard kills a static pod as the command does, and starts it again', async () => {
    const { click } = await visitPage((await lab.ok(['open', '--no-browser'])).trim());
    await click('members/scheduler-1/kill');
    assert.equal(await stateOf('scheduler-1'), 'down');
    assert.doesNotMatch(await lab.ok(['status']), /manifest|crash/i);
    await click('members/scheduler-1/start');
    await eventually('it runs', async () => (await stateOf('scheduler-1')) === 'running', 60_000);
    await click('saves/by-page');
  });

  const onNode = (script: string) => lab.ok(['shell', 'node-1', '--', 'sh', '-ec', script]);
  const apiIsReady = () =>
    eventually('the API is ready', () => lab.kubectlOk(['get', '--raw', '/readyz']), 120_000, 1000);

  test('an API server with an unknown flag logs the error on the node, and starts once its manifest is fixed', async () => {
    const manifest = '/etc/kubernetes/manifests/kube-apiserver.yaml';
    await onNode(`sed -i '/- kube-apiserver$/a\\    - --wrong' ${manifest}`);
    const grep = 'grep -h "unknown flag" /var/log/containers/kube-apiserver-*.log';
    assert.match(
      await eventually('the error', () => onNode(grep), 90_000, 1000),
      /Error: unknown flag: --wrong/,
    );
    await onNode(`sed -i /--wrong/d ${manifest}`);
    await apiIsReady();
    assert.match(await onNode('kubectl get nodes'), /node-2 +Ready/);
  });

  test('etcdctl snapshot restore brings back a deleted object, and the control plane pods become Ready again', {
    skip: etcdctl === undefined ? 'no etcd here' : false,
  }, async () => {
    await lab.ok(['cp', await realpath(etcdctl ?? ''), 'node-1:/usr/local/bin/etcdctl']);
    await lab.kubectlOk(['create', 'configmap', 'saved']);
    const pki = '/etc/kubernetes/pki/etcd';
    const access = `--endpoints=https://127.0.0.1:2379 --cacert=${pki}/ca.crt --cert=${pki}/server.crt --key=${pki}/server.key`;
    await onNode(`etcdctl ${access} snapshot save /opt/etcd.db; etcdctl snapshot status /opt/etcd.db`);
    const podsAreReady = () =>
      lab.kubectlOk([
        'wait',
        '--for=condition=Ready',
        '--timeout=2s',
        'pods',
        '-n',
        'kube-system',
        '-l',
        'tier=control-plane',
      ]);
    await eventually('the pods are ready', podsAreReady, 120_000, 1000);
    await lab.kubectlOk(['delete', 'configmap', 'saved']);
    await onNode(`etcdctl snapshot restore /opt/etcd.db --data-dir /var/lib/etcd-restored
      sed -i 's#path: /var/lib/etcd$#&-restored#' /etc/kubernetes/manifests/etcd.yaml`);
    await eventually('the object is back', () => lab.kubectlOk(['get', 'configmap', 'saved']), 120_000, 1000);
    await eventually('the pods are ready', podsAreReady, 120_000, 1000);
  });

  test('kubelab restore after kubelab down brings back the objects in the backup', async () => {
    await lab.kubectlOk(['create', 'configmap', 'kept', '--from-literal=a=b']);
    const file = join(lab.home, 'lab.backup');
    await lab.ok(['backup', file], { timeoutMs: 120_000 });
    await lab.ok(['down'], { timeoutMs: 120_000 });
    await lab.ok(['restore', file], { timeoutMs: 400_000 });
    assert.equal(await lab.kubectlOk(['get', 'configmap', 'kept', '-o', 'jsonpath={.data.a}']), 'b');
    assert.equal(await stateOf('etcd-1'), 'running');
  });
});
