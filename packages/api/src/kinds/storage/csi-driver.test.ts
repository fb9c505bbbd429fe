import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CSIDriver } from '../../generated/types.ts';
import { findResource } from '../../scheme.ts';
import { prepareForCreate, prepareForUpdate } from '../../steps/prepare.ts';
import { warningsFor } from '../../steps/validate.ts';
import { type Place, problems } from '../../testing/problems.ts';

const DRIVERS: Place = ['storage.k8s.io', 'csidrivers'];

test('a valid CSIDriver is accepted', () => {
  assert.equal(problems(DRIVERS, { spec: {} }), '');
});

test('an invalid CSIDriver is rejected with the reason', () => {
  assert.match(
    problems(DRIVERS, { spec: { fsGroupPolicy: 'Sometimes' } }),
    /fsGroupPolicy: Unsupported value/,
  );
});

test('a volume limit is refreshed at most every ten seconds', () => {
  assert.match(
    problems(DRIVERS, { spec: { nodeAllocatableUpdatePeriodSeconds: 9 } }),
    /PeriodSeconds: .*10 seconds$/,
  );
});

test('tokens in secrets need token requests', () => {
  assert.match(problems(DRIVERS, { spec: { serviceAccountTokenInSecrets: false } }), /no tokenRequests/);
});

test('a CSIDriver gets a generation when its spec first changes, and a warning about its tokens', () => {
  const resource = findResource('storage.k8s.io', 'v1', 'csidrivers');
  assert.ok(resource);
  const old = { metadata: { name: 'd' }, spec: {} } as CSIDriver;
  prepareForCreate(resource, old);
  assert.equal(old.metadata.generation, undefined);
  const driver = { ...structuredClone(old), spec: { tokenRequests: [{ audience: 'a' }] } };
  prepareForUpdate(resource, driver, old);
  assert.equal(driver.metadata.generation, 1);
  assert.match([...warningsFor(resource, driver, old)].join(), /serviceAccountTokenInSecrets is unset/);
  assert.deepEqual([...warningsFor(resource, driver, driver)], []);
});
