import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import {
  attachmentName,
  type CSIDriver,
  type Node,
  type PersistentVolume,
  type Pod,
  type VolumeAttachment,
} from '@kubelab/api';
import { type AttachSources, holdsVolumes, planAttachments, UNMOUNT_MS } from './plan.ts';

const DRIVER = 'disks.example.org';
const pod = (more: object = {}, status: object = {}) =>
  ({ metadata: { name: 'a', namespace: 'default', ...more }, spec: {}, status }) as unknown as Pod;
const volume = (driver = DRIVER, mode = 'ReadWriteOnce') =>
  ({
    metadata: { name: 'pv' },
    spec: { accessModes: [mode], csi: { driver, volumeHandle: 'disk' } },
  }) as unknown as PersistentVolume;
const attachment = (nodeName: string) =>
  ({
    metadata: { name: attachmentName(DRIVER, 'disk', nodeName) },
    spec: { attacher: DRIVER, nodeName, source: { persistentVolumeName: 'pv' } },
  }) as VolumeAttachment;

const plan = (more: Partial<AttachSources>) => {
  const { create, remove, blocked } = planAttachments({
    node: 'n1',
    pods: [pod()],
    attachments: [],
    volumesOf: () => [volume()],
    driver: () => undefined,
    ...more,
  });
  return [
    create.map((one) => one.volume),
    remove.map(({ spec }) => spec.nodeName),
    blocked.map(({ node }) => node),
  ];
};

suite('attaching volumes', () => {
  test('a volume is attached while pods use it, and detached after the last pod is gone', () => {
    assert.deepEqual(plan({}), [['pv'], [], []]);
    assert.deepEqual(plan({ attachments: [attachment('n1')] }), [[], [], []]);
    assert.deepEqual(plan({ attachments: [attachment('n1')], pods: [] }), [[], ['n1'], []]);
    assert.deepEqual(plan({ attachments: [attachment('n2')], pods: [] }), [[], [], []]);
  });

  test('ATTACH-1 a single-node volume is not attached until it is detached from the previous node', () => {
    assert.deepEqual(plan({ attachments: [attachment('n2')] }), [[], [], ['n2']]);
    const shared = { attachments: [attachment('n2')], volumesOf: () => [volume(DRIVER, 'ReadWriteMany')] };
    assert.deepEqual(plan(shared), [['pv'], [], []]);
  });

  test("no VolumeAttachment is created for drivers with attachRequired: false or for kubelab's node-local volumes", () => {
    const driver = () => ({ metadata: { name: DRIVER }, spec: { attachRequired: false } }) as CSIDriver;
    assert.deepEqual(plan({ driver }), [[], [], []]);
    assert.deepEqual(plan({ volumesOf: () => [volume('node.storage.kubelab.dev')] }), [[], [], []]);
  });

  test("a terminating pod's volumes stay attached, unless its node is out of service or unreachable for too long", () => {
    const node = (ready: string, taints: object[] = []) =>
      ({ spec: { taints }, status: { conditions: [{ type: 'Ready', status: ready }] } }) as unknown as Node;
    const leaving = pod({ deletionTimestamp: new Date(0).toISOString() });
    const outOfService = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }];
    const cases: readonly (readonly [string, Pod, Node | undefined, number, boolean])[] = [
      ['running', pod(), node('True'), 0, true],
      ['ended', pod({}, { phase: 'Succeeded' }), node('True'), 0, false],
      ['leaving', leaving, node('True'), UNMOUNT_MS, true],
      ['terminating on an unreachable node', leaving, node('Unknown'), UNMOUNT_MS - 1, true],
      [
        'terminating on a node that has been unreachable for too long',
        leaving,
        node('Unknown'),
        UNMOUNT_MS,
        false,
      ],
      ['terminating on an out-of-service node', leaving, node('Unknown', outOfService), 0, false],
    ];
    for (const [name, given, place, nowMs, want] of cases)
      assert.equal(holdsVolumes(given, place, nowMs), want, name);
  });
});
