import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BRIDGE_GAP, controllerGap, type Gap, withGaps } from '@kubelab/lab/plan';
import { realNodesAdvice, reasonAgainstDocker, requireFeatures } from './restrictions.ts';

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

test('in a restricted sandbox, the advice names other places to run kubelab', () => {
  assert.match(realNodesAdvice({ mend: 'start it' }, { isRestricted: true }), /Docker.*start it.*privileged/);
});

test("withGaps replaces a plan's saved list of missing host features with the list for the current machine", () => {
  assert.deepEqual(withGaps({ gaps: [NO_TOOL] }, []), {});
  assert.deepEqual(withGaps({ gaps: [NO_TOOL] }, [NO_CGROUPS]), { gaps: [NO_CGROUPS] });
});
