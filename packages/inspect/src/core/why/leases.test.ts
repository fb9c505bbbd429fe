import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Lease } from '@kubelab/api';
import { hasExpired } from './leases.ts';

test('a Lease without a duration never expires', () => {
  const renewTime = '2026-01-01T00:00:00.000000Z';
  const isExpired = (spec: Lease['spec']) =>
    hasExpired({ metadata: { name: 'a' }, spec } as Lease, Date.parse(renewTime) + 60_000);

  assert.equal(isExpired({ renewTime, leaseDurationSeconds: 15 }), true);
  assert.equal(isExpired({ renewTime }), false);
});
