import { join } from 'node:path';
import { test } from 'node:test';
import { probeNetns } from '@kubelab/lab/netns';
import { runInOwnNetwork } from '../support/own-network.ts';
import { findBusybox } from '../support/test-image.ts';

const probe = await probeNetns();
const skip = (!probe.ok && probe.why) || (findBusybox() === undefined && 'no static busybox is installed');

for (const filter of ['nftables', 'iptables-legacy']) {
  test(`a netns lab leaves the host's networks, firewall and variables protected, with ${filter}`, {
    skip,
  }, async () => {
    process.env.KUBELAB_TEST_FILTER = filter;
    await runInOwnNetwork(join(import.meta.dirname, 'host-protections.ts'), 900_000);
  });
}
