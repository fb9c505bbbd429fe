import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LabPlan } from '@kubelab/lab/plan';
import { initChoice } from './init.ts';

test('--init systemd implies the docker driver and containerd, and other drivers and runtimes are rejected', () => {
  assert.deepEqual(initChoice(undefined, { driver: 'netns' }, undefined), { init: 'kubelab' });
  assert.deepEqual(initChoice('systemd', {}, undefined), {
    init: 'systemd',
    driver: 'docker',
    runtime: 'containerd',
  });
  for (const driver of ['netns', 'hollow'] as const)
    assert.throws(
      () => initChoice('systemd', { driver }, undefined),
      new RegExp(`not supported by the ${driver} driver`),
    );
  assert.throws(() => initChoice('systemd', { runtime: 'docker' }, undefined), /requires containerd/);
  assert.throws(() => initChoice('runit', {}, undefined), /--init/);
});

test('an existing lab keeps its --init setting, and a different value is rejected', () => {
  assert.equal(initChoice(undefined, {}, { name: 'a', init: 'systemd' } as LabPlan).init, 'systemd');
  assert.throws(
    () => initChoice('systemd', {}, { name: 'a' } as LabPlan),
    /was created with "--init kubelab"/,
  );
});
