import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { isMemberPod } from '@kubelab/api/pods';
import type { PodLike } from '@kubelab/inspect/objects';
import { layoutBoard } from './board-layout.ts';
import { podState, podStateText } from './pod-state.ts';
import { summarize } from './summary.ts';
import { countWorkloads, selects, workloadOf } from './workloads.ts';

function pod(name: string, more: Partial<PodLike['status']> = {}, hash?: string): PodLike {
  const owner = hash === undefined ? 'db' : `web-${hash}`;
  const kind = hash === undefined ? 'StatefulSet' : 'ReplicaSet';
  return {
    metadata: {
      name,
      namespace: 'default',
      ...(hash === undefined ? {} : { labels: { 'pod-template-hash': hash, app: 'web' } }),
      ownerReferences: [{ apiVersion: 'apps/v1', kind, name: owner, uid: owner, controller: true }],
    },
    spec: { nodeName: 'node-1' },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], ...more },
  };
}

suite('the board', () => {
  test("pods are drawn as names, tiles or dots depending on the cluster's size, and zooming changes the level of detail", () => {
    const layout = (widthPx: number, nodes: number, pods: number, zoom = 0) =>
      layoutBoard({ widthPx, zoom, podCounts: Array.from({ length: nodes }, () => pods) });
    assert.deepEqual(layout(1000, 3, 4), { columns: 3, density: 'names', isRoomy: true });
    assert.deepEqual(layout(1000, 3, 40), { columns: 3, density: 'tiles', isRoomy: true });
    assert.deepEqual(layout(1000, 100, 20), { columns: 8, density: 'dots', isRoomy: false });
    assert.equal(layout(1000, 100, 20, 1).density, 'tiles');
    assert.equal(layout(1000, 3, 4, 2).density, 'names');
    assert.equal(layout(1000, 3, 4, -2).density, 'dots');
    assert.equal(layout(340, 3, 4).columns, 1);
    assert.equal(layout(1000, 100, 20, -1).density, 'bars');
    assert.equal(layout(1000, 400, 20).density, 'bars');
    assert.equal(layout(100, 0, 0).columns, 1);
    // Six columns would fit, but two rows of four look better than rows of six and two.
    assert.equal(layout(1500, 8, 4).columns, 4);
  });

  const inState = (state: object) => ({ containerStatuses: [{ name: 'c', state }] });
  const waiting = inState({ waiting: { reason: 'ImagePullBackOff' } });
  const initializing = {
    ...pod('a', { phase: 'Pending', initContainerStatuses: [{ name: 'i', state: { running: {} } }] }),
    spec: { nodeName: 'node-1', initContainers: [{ name: 'i' }] },
  };
  const cases: readonly (readonly [PodLike, string, string])[] = [
    [pod('a'), 'ready', 'Running'],
    [pod('a', { conditions: [] }), 'starting', 'Running, not ready'],
    [pod('a', { phase: 'Pending', ...waiting }), 'failing', 'ImagePullBackOff'],
    [
      pod('a', { phase: 'Pending', ...inState({ waiting: { reason: 'ContainerCreating' } }) }),
      'starting',
      'ContainerCreating',
    ],
    [initializing, 'starting', 'Init:0/1'],
    [
      pod('a', { phase: 'Failed', ...inState({ terminated: { exitCode: 1, reason: 'Error' } }) }),
      'failing',
      'Error',
    ],
    [{ ...pod('a', { phase: 'Pending' }), spec: {} }, 'waiting', 'Pending'],
    [
      pod('a', { phase: 'Succeeded', ...inState({ terminated: { exitCode: 0, reason: 'Completed' } }) }),
      'done',
      'Completed',
    ],
    [pod('a', { phase: 'Failed', reason: 'Evicted' }), 'failing', 'Evicted'],
    [{ ...pod('a'), metadata: { name: 'a', deletionTimestamp: 'now' } }, 'leaving', 'Terminating'],
  ];
  for (const [given, tone, word] of cases) {
    test(`a pod that is ${word} is drawn as ${tone}`, () =>
      assert.deepEqual([podState(given).tone, podStateText(given)], [tone, word]));
  }

  test("workloadOf groups a Deployment's pods under the Deployment, not the ReplicaSet", () => {
    assert.equal(workloadOf(pod('web-abc-x', {}, 'abc')).key, 'Deployment default/web');
    assert.equal(workloadOf(pod('db-0')).key, 'StatefulSet default/db');
    assert.equal(workloadOf({ metadata: { name: 'alone', namespace: 'x' } }).key, 'Pod x/alone');
    const counts = countWorkloads([pod('db-0'), pod('a', {}, 'abc'), pod('b', { conditions: [] }, 'def')]);
    assert.deepEqual(
      counts.map(({ name, readyCount, podCount }) => [name, readyCount, podCount]),
      [
        ['web', 1, 2],
        ['db', 1, 1],
      ],
    );
  });

  test('a selector matches only if all its labels match, and an empty selector matches nothing', () => {
    assert.equal(selects({ app: 'web' }, { app: 'web', tier: 'x' }), true);
    assert.equal(selects({ app: 'web', tier: 'y' }, { app: 'web', tier: 'x' }), false);
    assert.equal(selects({}, { app: 'web' }), false);
    assert.equal(selects(undefined, undefined), false);
  });

  test('summarize describes node readiness in its headline and pod counts in its detail line', () => {
    const node = (name: string, status = 'True') => ({
      metadata: { name },
      status: { conditions: [{ type: 'Ready', status }] },
    });
    const three = [node('node-1'), node('node-2'), node('node-3')];
    const calm = summarize(three, [pod('a')]);
    assert.deepEqual(calm, {
      headline: 'Three nodes, all ready.',
      detail: '1 pod is running.',
    });
    const broken = summarize(
      [...three.slice(1), node('node-1', 'Unknown')],
      [pod('a'), pod('b', { conditions: [] })],
    );
    assert.deepEqual(broken, {
      headline: 'node-1 is not ready.',
      detail: '1 pod is running, 1 is starting.',
    });
    assert.equal(summarize([], []).headline, 'No node has joined yet.');
  });

  test('a pod that represents a lab component is recognized by its scheduler name', () => {
    const proxy = pod('kube-proxy-node-1');
    assert.equal(isMemberPod({ ...proxy, spec: { ...proxy.spec, schedulerName: 'kubelab-members' } }), true);
    assert.equal(isMemberPod(pod('web')), false);
  });
});
