import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StatefulSet } from '../../generated/types.ts';
import { findResource } from '../../scheme.ts';
import { prepareForUpdate } from '../../steps/prepare.ts';
import { type Place, problems, template } from '../../testing/problems.ts';

const SETS: Place = ['apps', 'statefulsets'];

const set = (spec: object) => ({
  spec: { selector: { matchLabels: { app: 'a' } }, serviceName: 's', template: template(), ...spec },
});

test("a StatefulSet's claim templates and service name are validated on create", () => {
  const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'] } };
  const bad = set({ volumeClaimTemplates: [claim], serviceName: 'a.b' });
  assert.match(
    problems(SETS, bad),
    /^spec\.volumeClaimTemplates\[0\]\.spec\.resources\[storage\]: Required value\n(.*\n)*spec\.serviceName: Invalid value: "a\.b"/,
  );
  assert.equal(problems(SETS, { spec: { ...bad.spec, replicas: 3 } }, bad), '');
  const update = (maxUnavailable: unknown) =>
    problems(SETS, set({ updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable } } }));
  assert.equal(update('50%'), '');
  assert.match(update(0), /maxUnavailable: Invalid value: 0: cannot be 0$/);
  assert.match(update('101%'), /must not be greater than 100%$/);
});

test('the host name in a StatefulSet is ignored', () => {
  assert.equal(
    problems(SETS, {
      spec: { selector: { matchLabels: { app: 'a' } }, template: template({ hostname: 'A=B' }) },
    }),
    '',
  );
});

test('a claim template that was stored with both forms of its data source accepts either', () => {
  const resource = findResource('apps', 'v1', 'statefulsets');
  assert.ok(resource);
  const source = { kind: 'PersistentVolumeClaim', name: 'a' };
  const set = (spec: object) =>
    ({ metadata: { name: 's' }, spec: { volumeClaimTemplates: [{ spec }] } }) as StatefulSet;
  const [old, applied] = [set({ dataSource: source, dataSourceRef: source }), set({ dataSource: source })];
  prepareForUpdate(resource, applied, old);
  assert.deepEqual(applied.spec, old.spec);
});

test('the Recreate strategy has no rolling update settings', () => {
  assert.equal(problems(SETS, set({ updateStrategy: { type: 'Recreate' } })), '');
  assert.match(
    problems(SETS, set({ updateStrategy: { type: 'Recreate', rollingUpdate: {} } })),
    /only allowed for/,
  );
  assert.match(problems(SETS, set({ updateStrategy: { type: 'Other' } })), /^.*'OnDelete', or 'Recreate'$/);
});

test('the default of maxUnavailable does not increment the generation of a StatefulSet that lacks it', () => {
  const resource = findResource('apps', 'v1', 'statefulsets');
  assert.ok(resource);
  const withLimit = (maxUnavailable?: number) =>
    ({
      metadata: { name: 's', generation: 1 },
      spec: { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0, maxUnavailable } } },
    }) as StatefulSet;
  const updates = [withLimit(1), withLimit(2)];
  for (const update of updates) prepareForUpdate(resource, update, withLimit());
  assert.deepEqual(
    updates.map(({ metadata }) => metadata.generation),
    [1, 2],
  );
});
