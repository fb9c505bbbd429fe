import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../../testing/problems.ts';

const CLAIMS: Place = ['', 'persistentvolumeclaims'];

const claim = (more: object) => ({
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...more },
});

test('a valid PersistentVolumeClaim is accepted', () => {
  assert.equal(problems(CLAIMS, claim({ dataSource: { kind: 'PersistentVolumeClaim', name: 'other' } })), '');
});

test('an invalid PersistentVolumeClaim is rejected with the reason', () => {
  assert.match(
    problems(CLAIMS, claim({ accessModes: ['ReadWriteOncePod', 'ReadWriteOnce'] })),
    /may not use ReadWriteOncePod/,
  );
  assert.match(
    problems(CLAIMS, claim({ dataSourceRef: { kind: 'Disk', name: 'd' } })),
    /must be 'PersistentVolumeClaim'/,
  );
});

test("a PVC's accessModes are immutable, but an unset volumeName can be set", () => {
  assert.match(
    problems(CLAIMS, claim({ accessModes: ['ReadOnlyMany'] }), claim({})),
    /spec is immutable after creation/,
  );
  assert.equal(problems(CLAIMS, claim({ volumeName: 'v' }), claim({})), '');
});
