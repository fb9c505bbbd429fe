import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clocksOfLab, type LabPlan, planLab } from '@kubelab/lab/plan';
import { testAllocator } from '@kubelab/lab/testing';
import type { UpFlags } from './flags.ts';
import { requestOf } from './request.ts';

const ask = (flags: UpFlags, current?: LabPlan) => requestOf('a', flags, { notices: [] }, current);

test('--init systemd implies the docker driver and containerd, and other drivers and runtimes are rejected', () => {
  assert.equal(ask({ driver: 'netns' }).init, 'kubelab');
  const { init, driver, runtime } = ask({ init: 'systemd' });
  assert.deepEqual([init, driver, runtime], ['systemd', 'docker', 'containerd']);
  for (const other of ['netns', 'hollow'])
    assert.throws(
      () => ask({ init: 'systemd', driver: other }),
      new RegExp(`not supported by the ${other} driver`),
    );
  assert.throws(() => ask({ init: 'systemd', runtime: 'docker' }), /requires containerd/);
  assert.throws(() => ask({ init: 'runit' }), /--init/);
});

test('an existing lab keeps its --init setting, and a different value is rejected', () => {
  const labOf = (flags: UpFlags) => planLab({ ...ask(flags), driver: 'docker' }, testAllocator());
  assert.equal(ask({}, labOf({ init: 'systemd' })).init, 'systemd');
  assert.throws(() => ask({ init: 'systemd' }, labOf({})), /was created with "--init kubelab"/);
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
