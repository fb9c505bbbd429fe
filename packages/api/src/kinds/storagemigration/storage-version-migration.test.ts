import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldErrorMessage } from '../../field-errors.ts';
import type { StorageVersionMigration } from '../../generated/types.ts';
import { findResource } from '../../scheme.ts';
import { validate } from '../../steps/validate.ts';

const RESOURCE = findResource('storagemigration.k8s.io', 'v1', 'storageversionmigrations') ?? assert.fail();

function migration(resourceVersion: string, ...types: string[]): StorageVersionMigration {
  const time = '2026-01-01T00:00:00Z';
  const conditions = types.map((type) => ({
    type,
    status: 'True',
    reason: 'A',
    message: '',
    lastTransitionTime: time,
  }));
  return {
    metadata: { name: 'a', uid: 'u', resourceVersion: '1', creationTimestamp: time },
    spec: { resource: { group: '', resource: 'secrets' } },
    status: { resourceVersion, conditions },
  };
}

test("a migration's resource version and its result cannot change", () => {
  for (const [before, after, wanted] of [
    [migration(''), migration('7', 'Running'), /^$/],
    [migration('7', 'Running'), migration('7', 'Succeeded'), /^$/],
    [migration(''), migration('07'), /resource version is not well formed: 07$/],
    [migration('7'), migration('8'), /^status.resourceVersion: .* field is immutable$/],
    [migration('7'), migration('7', 'Succeeded', 'Failed'), /cannot be true at the same time$/],
    [migration('7', 'Succeeded'), migration('7'), /Success condition cannot be set to false/],
    [migration('7', 'Failed'), migration('7', 'Running'), /Failed condition cannot be set to false/],
  ] as const)
    assert.match(validate(RESOURCE, after, before, 'status').map(fieldErrorMessage).join(), wanted);
});
