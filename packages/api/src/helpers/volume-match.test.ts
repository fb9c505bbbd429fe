import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PersistentVolume, PersistentVolumeClaim } from '../generated/types.ts';
import { findVolume } from './volume-match.ts';

const metadata = (name: string) => ({ name, uid: name, resourceVersion: '1', creationTimestamp: '' });
const volume = (name: string, storage: string, ...accessModes: string[]): PersistentVolume => ({
  metadata: metadata(name),
  spec: { capacity: { storage }, accessModes },
  status: { phase: 'Available' },
});
const claim = (storage: string, ...accessModes: string[]): PersistentVolumeClaim => ({
  metadata: { ...metadata('c'), namespace: 'default' },
  spec: { accessModes, resources: { requests: { storage } } },
});

test('a claim prefers the volume with the fewest access modes, and then the smallest', () => {
  const [once, readers, all] = ['ReadWriteOnce', 'ReadOnlyMany', 'ReadWriteMany'];
  const volumes = [
    volume('nfs-1', '1Gi', once, readers, all),
    volume('disk-10', '10Gi', once),
    volume('disk-5', '5Gi', once),
    volume('share-5', '5Gi', once, readers),
  ];
  const nameFor = (...wanted: Parameters<typeof claim>) =>
    findVolume(claim(...wanted), volumes)?.metadata.name;
  assert.equal(nameFor('1Gi', once), 'disk-5');
  assert.equal(nameFor('6Gi', once), 'disk-10');
  assert.equal(nameFor('1Gi', readers), 'share-5');
  assert.equal(nameFor('1Gi', all), 'nfs-1');
  assert.equal(nameFor('11Gi', once), undefined);
});
