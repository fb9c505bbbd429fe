import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StatefulSet } from '@kubelab/api';
import { planStatefulSet, statefulStatus } from './plan.ts';
import { type CachedStatefulSet, REVISION_HASH } from './pod.ts';

const meta = (name: string) => ({ name, uid: name, resourceVersion: '1', creationTimestamp: '' });
const pod = (ordinal: number, revision: string, isReady: boolean) => ({
  metadata: { ...meta(`db-${ordinal}`), labels: { [REVISION_HASH]: revision } },
  spec: { containers: [] },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] },
});

/**
 * `n` is a pod of the new revision and `o` a pod of the old one. A capital letter means that the pod is
 * unhealthy.
 */
const cases: readonly {
  readonly pods: string;
  readonly want: readonly string[];
  readonly parallel?: boolean;
  readonly max?: number | string;
  readonly partition?: number;
  /** Whether MaxUnavailableStatefulSet is on. */
  readonly hasFeature?: boolean;
}[] = [
  { pods: 'ooo', want: ['db-2'] },
  { pods: 'oon', want: ['db-1'] },
  { pods: 'ooN', want: [] },
  { pods: 'oon', partition: 2, want: [] },
  { pods: 'Ooo', want: [] },
  { pods: 'Ooo', parallel: true, want: ['db-0'] },
  { pods: 'Ooo', parallel: true, hasFeature: false, want: ['db-2'] },
  { pods: 'ooooo', max: 2, hasFeature: false, want: ['db-4'] },
  { pods: 'Ooo', parallel: true, partition: 1, want: ['db-2'] },
  { pods: 'oooooo', max: '50%', partition: 2, want: ['db-5', 'db-4'] },
  { pods: 'ooN', parallel: true, want: [] },
  { pods: 'ooooo', max: 2, want: ['db-4', 'db-3'] },
  { pods: 'ooooo', max: '39%', want: ['db-4'] },
  { pods: 'ooo', max: '1%', want: ['db-2'] },
  { pods: 'oooNn', max: 2, parallel: true, want: ['db-2'] },
  { pods: 'oOoNn', max: 2, parallel: true, want: ['db-1'] },
  { pods: 'OOOoo', max: 1, parallel: true, want: ['db-2', 'db-1', 'db-0'] },
];
for (const { pods, want, parallel = false, max, partition = 0, hasFeature = true } of cases) {
  const how = [parallel ? 'parallel' : 'in order', max === undefined ? '' : `maxUnavailable ${max}`].join(
    ' ',
  );
  test(`updating ${pods} ${how} with partition ${partition} replaces ${want.join(' ') || 'none'}`, () => {
    const spec: StatefulSet['spec'] = {
      replicas: pods.length,
      selector: {},
      template: { spec: { containers: [] } },
      podManagementPolicy: parallel ? 'Parallel' : 'OrderedReady',
      updateStrategy: {
        type: 'RollingUpdate',
        rollingUpdate: { partition, ...(max !== undefined && { maxUnavailable: max }) },
      },
    };
    const set: CachedStatefulSet = { metadata: meta('db'), spec };
    const members = pods
      .split('')
      .map((letter, ordinal) => pod(ordinal, letter.toLowerCase(), letter === letter.toLowerCase()));
    const { remove } = planStatefulSet(set, members, { current: 'o', update: 'n' }, 0, hasFeature);
    assert.deepEqual(
      remove.map(({ metadata }) => metadata.name),
      want,
    );
  });
}

test('a failed pod is neither ready nor available, whatever its Ready condition says', () => {
  const set = { metadata: meta('db'), spec: { selector: {}, template: { spec: { containers: [] } } } };
  const failed = pod(0, 'o', true);
  failed.status.phase = 'Failed';
  const { status } = statefulStatus(set, [failed, pod(1, 'o', true)], { current: 'o', update: 'o' }, 0);
  assert.deepEqual([status.replicas, status.readyReplicas, status.availableReplicas], [2, 1, 1]);
});

test('a StatefulSet deletes a failed pod, no old pod with OnDelete, and no pod while an ordered scale-down waits', () => {
  const removed = (spec: Partial<StatefulSet['spec']>, pods: Parameters<typeof planStatefulSet>[1]) => {
    const set = {
      metadata: meta('db'),
      spec: { replicas: 1, selector: {}, template: { spec: { containers: [] } }, ...spec },
    };
    return planStatefulSet(set, pods, { current: 'o', update: 'n' }, 0).remove.map(
      ({ metadata }) => metadata.name,
    );
  };
  assert.deepEqual(removed({}, [{ ...pod(0, 'n', false), status: { phase: 'Failed' } }]), ['db-0']);
  assert.deepEqual(removed({ updateStrategy: { type: 'OnDelete' } }, [pod(0, 'o', true)]), []);
  const last = pod(2, 'n', true);
  const shrinking = [
    pod(0, 'n', true),
    pod(1, 'n', true),
    { ...last, metadata: { ...last.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } },
  ];
  assert.deepEqual(removed({}, shrinking), []);
  assert.deepEqual(removed({ podManagementPolicy: 'Parallel' }, shrinking), ['db-1']);
});
