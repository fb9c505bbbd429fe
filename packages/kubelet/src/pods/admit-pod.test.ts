import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { getCondition, isPodTerminal, type NewObject, Node, Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { NODE_NAME, startTestKubelet, testPod } from '../testing/test-kubelet.ts';

async function setUp(t: TestContext, taints: string[] = []) {
  const { client, stop } = await startTestKubelet({ flags: { 'register-with-taints': taints } });
  t.after(stop);
  const status = (name = '') => client.find(Pod, `default/${name}`)?.status;
  /** Creates a pod, and returns `Running` or the reason for its rejection. */
  const run = async (pod: NewObject<Pod>) => {
    const { name } = (await client.create(Pod, pod)).metadata;
    await eventually(`${name} is decided`, () => status(name)?.phase !== 'Pending');
    return status(name)?.reason ?? status(name)?.phase;
  };
  const stopped = () =>
    client
      .objects(Pod)
      .filter(isPodTerminal)
      .map(({ metadata }) => metadata.name)
      .toSorted();
  return { client, run, status, stopped };
}

const cpu = (amount: string) => ({ resources: { requests: { cpu: amount } } });
const CRITICAL = { priority: 2_000_000_000 };

test('a NoExecute taint rejects a pod, unless the pod tolerates it for any length of time', async (t) => {
  const key = 'node.kubernetes.io/unreachable';
  const { run } = await setUp(t, [`${key}:NoExecute`, 'other:NoSchedule']);
  assert.equal(await run(testPod('plain')), 'TaintToleration');
  const tolerations = [{ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 0 }];
  assert.equal(await run(testPod('brief', { tolerations })), 'Running');
});

test('a rejected pod gets the first reason that applies', async (t) => {
  const { run } = await setUp(t);
  const windows = { 'kubernetes.io/os': 'windows' };
  assert.equal(await run(testPod('selector', { nodeSelector: windows })), 'NodeAffinity');
  assert.equal(await run(testPod('both', { nodeSelector: windows }, cpu('9'))), 'OutOfcpu');
  const metadata = { name: 'label', namespace: 'default', labels: windows };
  assert.equal(await run({ ...testPod('label'), metadata }), 'PodOSSelectorNodeLabelDoesNotMatch');
  const unadvertised = { resources: { requests: { 'example.com/license': '1' } } };
  assert.equal(await run(testPod('extended', {}, unadvertised)), 'Running');
});

test('a critical pod preempts as little as it needs, and Guaranteed pods last', async (t) => {
  const { run, status, stopped } = await setUp(t);
  const limits = { cpu: '1', memory: '1Mi' };
  await run(testPod('guaranteed', {}, { resources: { limits, requests: limits } }));
  await run(testPod('large', {}, cpu('2')));
  await run(testPod('small', {}, cpu('1')));
  await run(testPod('best-effort'));

  assert.equal(await run(testPod('first', CRITICAL, cpu('1'))), 'Running');
  assert.deepEqual(stopped(), ['small']);
  assert.equal(getCondition(status('small')?.conditions, 'DisruptionTarget')?.reason, 'TerminationByKubelet');

  assert.equal(await run(testPod('too-large', CRITICAL, cpu('4'))), 'UnexpectedAdmissionError');
  assert.match(status('too-large')?.message ?? '', /\[\(res: cpu, q: 1000\), \]$/);
  assert.equal(
    await run(testPod('unfit', { ...CRITICAL, nodeSelector: { a: 'b' } }, cpu('1'))),
    'NodeAffinity',
  );
  assert.deepEqual(stopped(), ['small', 'too-large', 'unfit']);

  const pair = [run(testPod('second', CRITICAL, cpu('1'))), run(testPod('third', CRITICAL, cpu('1')))];
  assert.deepEqual(await Promise.all(pair), ['Running', 'Running']);
  assert.deepEqual(stopped(), ['large', 'small', 'too-large', 'unfit']);
});

test("a taint that only the kubelet's cache still has rejects no pod", async (t) => {
  const { client, run } = await setUp(t, ['maintenance:NoExecute']);
  assert.equal(await run(testPod('early')), 'TaintToleration');
  t.mock.method(client, 'get', async () => ({ ...client.find(Node, NODE_NAME), spec: {} }), { times: 1 });
  assert.equal(await run(testPod('late')), 'Running');
});
