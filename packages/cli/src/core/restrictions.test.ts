import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BRIDGE_GAP, controllerGap, type Gap } from '@kubelab/lab/plan';
import { reasonAgainstDocker, requireFeatures } from './restrictions.ts';

const NO_TOOL: Gap = { feature: 'nftables', why: 'nft is not installed' };
const NO_CGROUPS: Gap = { feature: 'cgroups', why: '/sys/fs/cgroup is not writable' };

test('Docker is only passed over for gaps that its nodes would have too, and could not work around', () => {
  assert.equal(reasonAgainstDocker([BRIDGE_GAP, NO_TOOL]), undefined);
  assert.match(reasonAgainstDocker([BRIDGE_GAP, controllerGap('memory')]) ?? '', /memory cgroup controller/);
});

test('a setting that needs a missing feature is rejected with the reason', () => {
  assert.throws(() => requireFeatures([NO_CGROUPS], { runtime: 'docker' }), /docker runtime.*not writable/);
  assert.throws(() => requireFeatures([NO_TOOL], { proxyMode: 'ipvs' }), /ipvs mode.*nft is not installed/);
  assert.doesNotThrow(() =>
    requireFeatures([NO_CGROUPS, NO_TOOL], { runtime: 'containerd', proxyMode: 'iptables' }),
  );
});
