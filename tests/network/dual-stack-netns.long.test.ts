import { after, suite, test } from 'node:test';
import { checkIpFamily, FAMILIES, ipFamiliesUnavailable } from '../support/dual-stack.ts';
import { TestLab } from '../support/lab.ts';

/**
 * Tests labs that use the netns driver and give IPv6 addresses to pods, Services and nodes. These labs do not
 * use the host's Docker engine.
 */
const skip = ipFamiliesUnavailable();

for (const each of FAMILIES) {
  suite(`a lab with --driver netns --ip-family ${each.family}`, { skip, timeout: 600_000 }, () => {
    const lab = new TestLab(`family-${each.family}`);
    after(() => lab.remove());

    test('pods reach a Service at each of its addresses, and DNS returns all of them', () =>
      checkIpFamily(lab, 'netns', each));
  });
}
