import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeAffinityMatches } from '@kubelab/api';
import { sampleNode, samplePod } from '../testing/sample-objects.ts';
import { admit } from './admission.ts';
import type { PodObject } from './types.ts';

const self = sampleNode('node-1', '192.0.2.1', undefined, { disk: 'ssd' });
const asks = (cpu: string) => samplePod({ containers: [{ name: 'web', resources: { requests: { cpu } } }] });
const allocatable = { cpu: 1000, memory: 2 ** 30, pods: 2 };

test('kubelet admission rejects a pod that exceeds allocatable CPU or pod count, or has a hostPort conflict', () => {
  assert.equal(admit(asks('600m'), self, [asks('400m')], allocatable), undefined);
  assert.equal(admit(asks('601m'), self, [asks('400m')], allocatable)?.reason, 'OutOfcpu');
  assert.equal(admit(asks('1m'), self, [samplePod(), samplePod()], allocatable)?.reason, 'OutOfpods');
  const onPort = (hostPort: number, hostIP?: string) =>
    samplePod({
      containers: [
        {
          name: 'c',
          ports: [{ containerPort: 80, hostPort, ...(hostIP === undefined ? {} : { hostIP }) }],
        },
      ],
    });
  const refused = (one: PodObject, other: PodObject) => admit(one, self, [other], allocatable)?.reason;
  assert.equal(refused(onPort(80), onPort(80, '10.0.0.1')), 'NodePorts');
  assert.equal(refused(onPort(80, '10.0.0.2'), onPort(80, '10.0.0.1')), undefined);
  assert.equal(refused(onPort(81), onPort(80)), undefined);
});

test('kubelet admission rejects a pod whose nodeSelector, required node affinity or OS does not match the node', () => {
  const affinity = (operator: string, ...values: string[]): PodObject =>
    samplePod({
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: {
            nodeSelectorTerms: [{ matchExpressions: [{ key: 'disk', operator, values }] }],
          },
        },
      },
    });
  assert.equal(nodeAffinityMatches(samplePod({ nodeSelector: { disk: 'ssd' } }), self), true);
  assert.equal(nodeAffinityMatches(samplePod({ nodeSelector: { disk: 'hdd' } }), self), false);
  assert.equal(nodeAffinityMatches(affinity('In', 'ssd', 'nvme'), self), true);
  assert.equal(nodeAffinityMatches(affinity('NotIn', 'ssd'), self), false);
  assert.equal(nodeAffinityMatches(affinity('Exists'), self), true);
  assert.equal(nodeAffinityMatches(affinity('DoesNotExist'), self), false);
  assert.deepEqual(admit(affinity('In', 'hdd'), self, [], allocatable), {
    reason: 'NodeAffinity',
    message: "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
  });
  assert.equal(
    admit(samplePod({ os: { name: 'windows' } }), self, [], allocatable)?.reason,
    'PodOSNotSupported',
  );
});
