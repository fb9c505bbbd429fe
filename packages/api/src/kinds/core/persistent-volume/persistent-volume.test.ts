import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../../testing/problems.ts';

const VOLUMES: Place = ['', 'persistentvolumes'];

const volume = (more: object) => ({
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    hostPath: { path: '/data' },
    ...more,
  },
});

test('a valid PersistentVolume is accepted', () => {
  assert.equal(problems(VOLUMES, volume({})), '');
});

test('an invalid PersistentVolume is rejected with the reason', () => {
  assert.match(
    problems(VOLUMES, volume({ nfs: { server: 's', path: '/' } })),
    /spec\.nfs: Forbidden: may not specify more than 1 volume type/,
  );
  assert.match(problems(VOLUMES, volume({ hostPath: { path: '/..//' } })), /must not contain '\.\.'/);
  assert.match(
    problems(VOLUMES, volume({ hostPath: { path: '/' }, persistentVolumeReclaimPolicy: 'Recycle' })),
    /may not be 'recycle'/,
  );
  assert.match(
    problems(VOLUMES, volume({ hostPath: undefined, local: { path: '/a' } })),
    /Local volume requires node affinity/,
  );
});

test("a PV's source is immutable", () => {
  assert.match(
    problems(VOLUMES, volume({ hostPath: { path: '/other' } }), volume({})),
    /is immutable after creation/,
  );
});
