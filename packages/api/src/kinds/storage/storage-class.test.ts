import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableOf } from '../../steps/table.ts';
import { type Place, problems } from '../../testing/problems.ts';

const CLASSES: Place = ['storage.k8s.io', 'storageclasses'];

const storage = { provisioner: 'example.com/disk' };

test('a valid StorageClass is accepted', () => {
  assert.equal(problems(CLASSES, { ...storage, parameters: { fs: 'ext4' } }), '');
});

test('an invalid StorageClass is rejected with the reason', () => {
  assert.match(problems(CLASSES, { ...storage, parameters: { '': 'x' } }), /field can not be empty/);
  assert.match(
    problems(CLASSES, {
      ...storage,
      allowedTopologies: [{ matchLabelExpressions: [{ key: 'zone', values: ['a', 'a'] }] }],
    }),
    /values\[1\]: Duplicate value: "a"/,
  );
});

test('a topology term cannot be empty', () => {
  assert.match(problems(CLASSES, { provisioner: 'p', allowedTopologies: [{}] }), /^allowedTopologies\[0\]/);
});

test('a list marks only the newest of several default classes', () => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  const classes = ['2025', '2026'].map((name) => ({
    metadata: {
      name,
      uid: name,
      resourceVersion: '1',
      annotations,
      creationTimestamp: `${name}-01-01T00:00:00Z`,
    },
  }));
  const { rows } = tableOf({ group: 'storage.k8s.io', resource: 'storageclasses' }, classes, { nowMs: 0 });
  assert.deepEqual(
    rows.map(({ cells }) => cells[0]),
    ['2025', '2026 (default)'],
  );
});
