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

test('the class annotation takes precedence over storageClassName, on claims and on volumes', () => {
  const annotations = { 'volume.beta.kubernetes.io/storage-class': 'gold' };
  const [plain, gold, wanted] = [volume('plain', '1Gi'), volume('gold', '2Gi'), claim('1Gi')];
  wanted.metadata.annotations = annotations;
  gold.metadata.annotations = annotations;
  gold.spec.storageClassName = 'silver';
  assert.equal(findVolume(wanted, [plain, gold]), gold);
  assert.equal(findVolume(claim('1Gi'), [gold]), undefined);
});

test('a reserved volume may have another class, but must meet the other requirements', () => {
  const [free, reserved] = [volume('free', '1Gi', 'ReadWriteOnce'), volume('own', '1Gi', 'ReadWriteOnce')];
  const find = (spec: PersistentVolume['spec'], options = {}) => {
    const own = {
      ...reserved,
      spec: { ...reserved.spec, claimRef: { namespace: 'default', name: 'c' }, ...spec },
    };
    return findVolume(claim('1Gi', 'ReadWriteOnce'), [free, own], options)?.metadata.name;
  };
  assert.equal(find({ storageClassName: 'other' }), 'own');
  assert.equal(find({ accessModes: ['ReadOnlyMany'] }), 'free');
  assert.equal(find({ volumeAttributesClassName: 'fast' }), 'free');
  assert.equal(find({}, { isReachable: (each: object) => each === free }), undefined);
});

test('onlyBySize ignores the number of access modes', () => {
  const volumes = [
    volume('big', '9Gi', 'ReadWriteOnce'),
    volume('small', '1Gi', 'ReadWriteOnce', 'ReadWriteMany'),
  ];
  assert.equal(findVolume(claim('1Gi'), volumes, { onlyBySize: true })?.metadata.name, 'small');
});
