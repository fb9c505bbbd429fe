/** Checks that `up --config` changes an existing node. It runs on each driver that has containers. */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { canListen, freePort } from '@kubelab/lab/folder';
import { must, type TestLab } from '../support/lab.ts';
import { TEST_IMAGE } from '../support/test-image.ts';

const SLOW = { timeoutMs: 600_000 };
const WAIT_MS = 120_000;

/** The lab must be running, and have the test image. Afterwards, `node-1` has no ports, mounts or labels. */
export async function checkChangedNode(lab: TestLab): Promise<void> {
  const file = join(lab.home, 'changed.yaml');
  const up = async (node: object) => {
    const others = (await lab.status()).members.filter(({ kind }) => kind === 'node').slice(1);
    await writeFile(file, JSON.stringify({ nodes: [node, ...others.map(() => ({}))] }));
    return lab.kubelab(['up', '--config', file], SLOW);
  };
  const onNode = (script: string) => lab.ok(['shell', 'node-1', '--', 'sh', '-ec', script]);
  const read = (object: string, path: string) => lab.kubectlOk(['get', object, '-o', `jsonpath=${path}`]);
  const labels = () => read('node/node-1', '{.metadata.labels.rack} {.metadata.labels.own}');

  // No controller would recreate this pod if it were evicted.
  const overrides = `--overrides={"spec":{"nodeName":"node-1"}}`;
  await lab.kubectlOk(['run', 'kept', `--image=${TEST_IMAGE}`, overrides]);
  await lab.kubectlOk(['expose', 'pod/kept', '--port=8080', '--type=NodePort']);
  await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/kept', '--timeout=100s']);
  await lab.kubectlOk(['label', 'node/node-1', 'own=yes']);
  await onNode('mkdir /homework; echo mine >/homework/notes');
  await mkdir(join(lab.home, 'added'));
  await writeFile(join(lab.home, 'added/page'), 'from the host\n');
  const identity = () => read('pod/kept', '{.metadata.uid} {.metadata.deletionTimestamp}');
  const before = await identity();

  // The lab may already be publishing the node port, which must not count as a busy port.
  const containerPort = Number(await read('service/kept', '{.spec.ports[0].nodePort}'));
  const [first, second] = [await freePort(), await freePort()];
  const portsWith = (hostPort: number) =>
    [hostPort, containerPort].map((each) => ({ hostPort: each, containerPort }));
  const responds = (port: number) =>
    eventually(
      `the pod responds on port ${port}`,
      () =>
        fetch(`http://127.0.0.1:${port}/cgi-bin/who`, { signal: AbortSignal.timeout(3000) }).then(
          async (response) => (await response.text()).startsWith('kept '),
          () => false,
        ),
      WAIT_MS,
      500,
    );

  const mounts = [{ hostPath: './added', containerPath: '/added' }];
  must('up', await up({ labels: { rack: 'a' }, mounts, ports: portsWith(first) }));
  await Promise.all([responds(first), responds(containerPort)]);
  assert.equal(await onNode('cat /added/page /homework/notes'), 'from the host\nmine\n');
  assert.equal(await labels(), 'a yes');

  must('up', await up({ labels: { rack: 'b' }, mounts, ports: portsWith(second) }));
  await responds(second);
  assert.deepEqual([await canListen(first), await labels()], [true, 'b yes']);

  // A file cannot be mounted on a folder, so the node does not start and the change is undone.
  const failed = await up({ mounts: [{ hostPath: './added/page', containerPath: '/homework' }] });
  assert.equal(failed.code, 1, failed.stderr);
  assert.match(failed.stderr, /Undoing the changes/);
  assert.equal(await onNode('cat /added/page'), 'from the host\n');
  await responds(second);

  await lab.ok(['stop'], SLOW);
  must('up', await up({ labels: {}, mounts: [], ports: [] }));
  assert.equal(await onNode('test ! -e /added/page; cat /homework/notes'), 'mine\n');
  assert.deepEqual([await canListen(second), await labels(), await identity()], [true, ' yes', before]);
  await lab.kubectlOk(['delete', 'pod/kept', 'service/kept', '--wait=false']);
}
