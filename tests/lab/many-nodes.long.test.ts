// needs: machine
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, suite, test } from 'node:test';
import { Node, Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { HollowLab } from '../support/hollow-lab.ts';

const NODES = 260;
const PODS = 300;

suite(`a lab that grows to ${NODES} hollow nodes`, { timeout: 600_000 }, () => {
  const lab = new HollowLab('many');
  after(() => lab.remove());
  const pidOf = async (node: string) => (await lab.status()).members.find(({ name }) => name === node)?.pid;

  test('scaling up to many hollow nodes gives each node its own podCIDR, and adds only two processes', async () => {
    await lab.up(1);
    await lab.up(NODES);
    const { items } = await lab.client.list(Node);
    assert.equal(new Set(items.flatMap(({ spec }) => spec.podCIDR ?? [])).size, NODES);
    const nodes = (await lab.status()).members.filter(({ kind }) => kind === 'node');
    assert.equal(new Set(nodes.map(({ pid }) => pid)).size, 3);
    const commandOf = async (member: string) => readFile(`/proc/${await pidOf(member)}/cmdline`, 'utf8');
    assert.match(await commandOf('controller-manager-1'), /--heap-growing-percent/);
    assert.doesNotMatch(await commandOf('etcd-1'), /--heap-growing-percent/);
  });

  test('killing a tenth of the nodes replaces only their pods, and kubelab status lists those nodes on one line', async () => {
    await lab.deploy(PODS);
    const before = await lab.readyPods(PODS);
    assert.equal(await lab.ok(['kill', 'node-11..36']), 'node-11..36 killed\n');
    const killed = Array.from({ length: 26 }, (_, i) => `node-${11 + i}`);
    const healed = new Set((await lab.readyPods(PODS, killed)).map(({ metadata }) => metadata.uid));
    const lost = before.filter(({ metadata }) => !healed.has(metadata.uid));
    assert.ok(lost.length > 0 && lost.every(({ spec }) => killed.includes(spec.nodeName ?? '')));
    const status = await lab.ok(['status']);
    assert.match(status, /26 nodes +down +node-11\.\.36\n/);
    assert.ok(status.split('\n').length < 20, status);
    await lab.ok(['start', 'node-11..36']);
    await lab.readyNodes(NODES);
  });

  test('kubelab stop on a hollow node marks its pods as Terminated', async () => {
    const pods = await lab.readyPods(PODS);
    const { metadata, spec } = pods.find((pod) => pod.spec.nodeName !== 'node-1') ?? assert.fail();
    await lab.ok(['stop', spec.nodeName ?? '']);
    const { status } = await lab.client.get(Pod, { namespace: 'default', name: metadata.name });
    assert.equal(status?.reason, 'Terminated');
    await lab.ok(['start', spec.nodeName ?? '']);
  });

  test('when a process that hosts many hollow nodes is killed, its nodes restart in a new process', async () => {
    const [pid = assert.fail(), other] = [await pidOf('node-255'), await pidOf('node-2')];
    process.kill(pid, 'SIGKILL');
    await eventually(
      'a new process',
      async () => ![pid, undefined].includes(await pidOf('node-255')),
      60_000,
    );
    await lab.renews('node-255');
    assert.equal(await pidOf('node-2'), other);
  });
});
