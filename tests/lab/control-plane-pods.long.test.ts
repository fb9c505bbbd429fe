import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { installedKubectls, TestLab } from '../support/lab.ts';
import type { Node, Pod } from '../support/objects.ts';

/** Tests the loss of one node in a three-node control plane that runs as static pods. */
const kubectl = [...installedKubectls(['1.30', '1.31', '1.32', '1.33']).values()].at(-1);

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  return kubectl === undefined ? 'no kubectl is installed' : false;
}

suite('control-plane nodes', { skip: unavailable(), timeout: 900_000 }, () => {
  const lab = new TestLab('planenodes');
  lab.kubectlPath = kubectl ?? '';
  before(async () => {
    const counts = ['--etcd', '3', '--apiservers', '2', '--nodes', '1'];
    await lab.ok(['up', '--driver', 'netns', '--control-plane', 'pods', ...counts], { timeoutMs: 400_000 });
  });
  after(() => lab.remove());

  const nodes = async () => (await lab.json<{ items: Node[] }>(['get', 'nodes'])).items;
  const isReady = async (name: string) =>
    (await nodes())
      .find(({ metadata }) => metadata.name === name)
      ?.status.conditions.some(({ type, status }) => type === 'Ready' && status === 'True') === true;
  const write = (name: string) =>
    eventually(
      `${name} is written`,
      async () => (await lab.kubectl(['create', 'configmap', name])).code === 0,
      60_000,
      2000,
    );

  test('control plane nodes have the control-plane role and NoSchedule taint, and run the control plane pods', async () => {
    const taints = 'jsonpath={range .items[*]}{.metadata.name} {.spec.taints[*].effect}{"\\n"}{end}';
    const role = 'node-role.kubernetes.io/control-plane';
    const planes = await lab.kubectlOk(['get', 'nodes', '-l', role, '-o', taints]);
    assert.equal(
      planes.trim(),
      ['node-1', 'node-2', 'node-3'].map((name) => `${name} NoSchedule`).join('\n'),
    );
    const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods', '-n', 'kube-system']);
    const names = items.map(({ metadata }) => metadata.name);
    for (const name of ['etcd-node-1', 'etcd-node-2', 'etcd-node-3', 'kube-apiserver-node-2'])
      assert.ok(names.includes(name), `${name} of ${names.join(' ')}`);
  });

  test('killing a control plane node stops its etcd and API server, and the cluster still accepts writes', async () => {
    await lab.ok(['kill', 'node-1']);
    const { members } = await lab.status();
    for (const name of ['etcd-1', 'apiserver-1'])
      assert.notEqual(members.find((member) => member.name === name)?.state, 'running', name);
    await write('while-one-is-gone');
    await eventually('the node is NotReady', async () => !(await isReady('node-1')), 60_000, 2000);
    await lab.ok(['start', 'node-1'], { timeoutMs: 200_000 });
    await eventually('the node is back', () => isReady('node-1'), 120_000, 2000);
    await eventually(
      'its members are back',
      async () =>
        (await lab.status()).members.every(
          ({ name, state }) => !['etcd-1', 'apiserver-1'].includes(name) || state === 'running',
        ),
      120_000,
      2000,
    );
  });
});
