import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { getCondition, isTerminating, Node, Pod } from '@kubelab/api';
import { createInformerFactory } from '@kubelab/client';
import { failing, FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { FakeClock } from '@kubelab/component-base/testing';
import { buildProfile, defaultPlugins } from '../profile.ts';
import { Scheduler } from '../scheduler.ts';
import { newNode, newPod } from '../testing/fixtures.ts';

/** A pod on the node `n` that has `allocated` CPUs, and wants `cpu`. */
function running(name: string, priority: number, allocated: string, cpu = allocated, reason = 'Deferred') {
  const container = { name: 'c', image: 'i', imageID: 'i', ready: true, restartCount: 0 };
  return newPod(name, {
    cpu,
    metadata: { generation: 2 },
    spec: { nodeName: 'n', priority },
    status: {
      phase: 'Running',
      containerStatuses: [{ ...container, allocatedResources: { cpu: allocated } }],
      conditions:
        cpu === allocated || reason === '' ? [] : [{ type: 'PodResizePending', status: 'True', reason }],
    },
  });
}

/** Starts a scheduler for one node with 10 CPUs. */
async function start(t: TestContext, gates: string[] = []) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock, gracefulPods: true });
  const deps = { clock, random: seededRandom(7), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const messages: string[] = [];
  const events = { event: (...args: unknown[]) => void messages.push(String(args[3])) };
  const profiles = [buildProfile({}, defaultPlugins, new FeatureGates(gates))];
  const scheduler = new Scheduler({ client, informers, events, ...deps }, { profiles });
  client.seed(Node, newNode('n', { cpu: '10' }));
  const stop = await startInformers(informers);
  t.after(() => stop.abort());
  void scheduler.run(stop.signal);

  /** Runs all pending work, and returns the names of the pods that pass the check. */
  const podsThat = async (check: (pod: Pod) => unknown) => {
    for (let turn = 0; turn < 20; turn++) await clock.advance(0);
    return client.objects(Pod).flatMap((pod) => (check(pod) ? pod.metadata.name : []));
  };
  return { client, clock, messages, podsThat };
}

const hasRoom = ({ status }: Pod) => getCondition(status?.conditions, 'SchedulerEvaluationCompleted');

test('a deferred resize preempts as few pods as it needs, once the node allows it', async (t) => {
  const { client, messages, podsThat } = await start(t);
  client.mutate(
    Node,
    'n',
    (node) => void (node.spec = { podPreemptionPolicy: { disableResizePreemption: ['me'] } }),
  );
  client.seed(Pod, running('low', 0, '5'), running('middle', 1, '2', '6'), running('high', 2, '2', '6'));
  assert.deepEqual(await podsThat(isTerminating), []);
  assert.match(
    messages[0] ?? '',
    /^0\/1 nodes are available: 1 node had resize preemption disabled\. preemption: /,
  );

  client.mutate(Node, 'n', (node) => void (node.spec = {}));
  assert.deepEqual(await podsThat(isTerminating), ['low']);
  assert.deepEqual(await podsThat(hasRoom), []);
  assert.match(messages.join('\n'), /not eligible due to a terminating pod on the assigned node/);

  await client.delete(Pod, { namespace: 'default', name: 'low' }, { gracePeriodSeconds: 0 });
  assert.deepEqual(await podsThat(hasRoom), ['middle', 'high']);
  assert.deepEqual(await podsThat(isTerminating), []);
  assert.deepEqual(
    await podsThat(
      ({ status }) => status?.nominatedNodeName ?? getCondition(status?.conditions, 'PodScheduled'),
    ),
    [],
  );
});

test('a deferred resize preempts no pod of its own priority', async (t) => {
  const { client, messages, podsThat } = await start(t);
  client.seed(Pod, running('peer', 1, '5'), running('growing', 1, '2', '6'));
  assert.deepEqual(await podsThat(isTerminating), []);
  assert.equal(
    messages.at(-1),
    '0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes are available: 1 No preemption victims found for pod resize.',
  );
});

test('a preemption for a resize is repeated after a failed request', async (t) => {
  const { client, clock, podsThat } = await start(t);
  client.intercept(failing({ name: 'low', subresource: 'status' }));
  client.seed(Pod, running('low', 0, '5'), running('high', 1, '2', '6'));
  assert.deepEqual(await podsThat(isTerminating), []);
  await clock.advance(1000);
  assert.deepEqual(await podsThat(isTerminating), ['low']);
});

test('without its feature gate, a deferred resize preempts nothing', async (t) => {
  const { client, podsThat } = await start(t, ['InPlacePodVerticalScalingSchedulerPreemption=false']);
  client.seed(Pod, running('low', 0, '5'), running('high', 1, '2', '6'));
  assert.deepEqual(await podsThat(isTerminating), []);
});

test('a shrinking pod keeps its room until the kubelet has resized it, and an infeasible resize gets none', async (t) => {
  const { client, podsThat } = await start(t);
  client.seed(Pod, running('shrinking', 0, '6', '1', ''), running('huge', 0, '1', '99', 'Infeasible'));
  client.seed(Pod, newPod('large', { cpu: '4' }), newPod('small', { cpu: '3' }));
  assert.deepEqual(await podsThat(({ spec }) => !spec.nodeName), ['large']);
});
