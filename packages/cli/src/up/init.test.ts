import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clocksOfLab, type LabPlan, planLab } from '@kubelab/lab/plan';
import { testAllocator } from '@kubelab/lab/testing';
import type { UpFlags } from './flags.ts';
import { initChoice } from './init.ts';
import { requestOf } from './request.ts';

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

test('only in a lab with systemd do pods stay on an unreachable node, unless --timings is set', () => {
  const secondsOf = (flags: UpFlags) => {
    const request = requestOf('lab', flags, { notices: [] }, undefined);
    return clocksOfLab(planLab({ ...request, driver: 'docker' }, testAllocator())).unreachableToleration;
  };
  assert.deepEqual(
    [{ init: 'systemd' }, { init: 'systemd', timings: 'lab' }, {}].map(secondsOf),
    [300, 0, 0],
  );
});
