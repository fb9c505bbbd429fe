// needs: engine
import { after, before, suite, test } from 'node:test';
import { checkIpFamily, FAMILIES, ipFamiliesUnavailable } from '../support/dual-stack.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { TestLab } from '../support/lab.ts';

/** Tests labs with the docker driver whose pods, Services and nodes have IPv6 addresses. */
const skip = ipFamiliesUnavailable() || (await reserveEngine());

for (const each of FAMILIES) {
  suite(`a lab with --driver docker --ip-family ${each.family}`, { skip, timeout: 600_000 }, () => {
    const lab = new TestLab(`family-${each.family}`);
    let stopEngine = () => Promise.resolve();
    before(async () => {
      stopEngine = await startEngine();
    });
    after(async () => {
      await lab.remove();
      await stopEngine();
    });

    test('pods reach a Service at each of its addresses, and DNS returns all of them', () =>
      checkIpFamily(lab, 'docker', each));
  });
}
