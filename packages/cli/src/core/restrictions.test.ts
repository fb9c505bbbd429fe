import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BRIDGE_GAP, controllerGap, type Gap, withGaps } from '@kubelab/lab/plan';
import { expectsDocker, realNodesAdvice, reasonAgainstDocker, requireFeatures } from './restrictions.ts';

const NO_TOOL: Gap = { feature: 'nftables', why: 'nft is not installed' };
const NO_CGROUPS: Gap = { feature: 'cgroups', why: '/sys/fs/cgroup is not writable' };

test('a missing host feature rules out the Docker driver only if Docker nodes cannot work without it', () => {
  assert.equal(reasonAgainstDocker([BRIDGE_GAP, NO_TOOL]), undefined);
  assert.match(reasonAgainstDocker([BRIDGE_GAP, controllerGap('memory')]) ?? '', /memory cgroup controller/);
});

test('a runtime or proxy mode that needs a missing host feature is rejected, and the error gives the reason', () => {
  assert.throws(() => requireFeatures([NO_CGROUPS], { runtime: 'docker' }), /docker runtime.*not writable/);
  assert.throws(() => requireFeatures([NO_TOOL], { proxyMode: 'ipvs' }), /ipvs mode.*nft is not installed/);
  assert.doesNotThrow(() =>
    requireFeatures([NO_CGROUPS, NO_TOOL], { runtime: 'containerd', proxyMode: 'iptables' }),
  );
});

test('kubelab assumes that the user wants Docker if DOCKER_HOST is set, or if the daemon is starting or denies access', () => {
  assert.equal(expectsDocker({ state: 'stopped' }, 'tcp://docker.test:2375'), true);
  for (const state of ['waking', 'denied'] as const) assert.equal(expectsDocker({ state }, undefined), true);
  for (const state of ['absent', 'stopped'] as const) assert.equal(expectsDocker({ state }, ''), false);
  assert.match(realNodesAdvice({ mend: 'start it' }, { isRestricted: true }), /Docker.*start it.*privileged/);
});

test("withGaps replaces a plan's saved list of missing host features with the list for the current machine", () => {
  assert.deepEqual(withGaps({ gaps: [NO_TOOL] }, []), {});
  assert.deepEqual(withGaps({ gaps: [NO_TOOL] }, [NO_CGROUPS]), { gaps: [NO_CGROUPS] });
});
