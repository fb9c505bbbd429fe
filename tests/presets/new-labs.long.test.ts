// needs: engine
/**
 * `why -A` and `status` report nothing about a new lab. `presets.long.test.ts` checks the same for the
 * presets.
 */
import { after, before, suite, test } from 'node:test';
import { probeNetns } from '@kubelab/lab/netns';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';
import { assertSilent } from './observe.ts';

const SMALL = '--nodes 1 --etcd 1 --apiservers 1';
const MODES = {
  hollow: ['', '--light', '--like minikube'],
  netns: [SMALL, '--light', `${SMALL} --control-plane pods`, `${SMALL} --ip-family dual --runtime docker`],
  docker: [SMALL, '--light', '--control-plane pods --etcd 3 --apiservers 2 --nodes 1'],
};
const UNAVAILABLE = {
  hollow: false,
  netns: await probeNetns().then((probe) => !probe.ok && probe.why),
  docker: await reserveEngine(),
};

for (const driver of ['hollow', 'netns', 'docker'] as const)
  suite(driver, { skip: UNAVAILABLE[driver], timeout: 3_600_000 }, () => {
    let stopEngine: (() => Promise<void>) | undefined;
    before(async () => void (stopEngine = driver === 'docker' ? await startEngine() : undefined));
    after(() => stopEngine?.());

    for (const flags of MODES[driver])
      test(`up --driver ${driver} ${flags}`, async () => {
        await using user = new KindCaller(driver);
        const lab = ownName('like');
        // With short timings, a busy machine could make a node NotReady.
        await user.output(`kubelab up --driver ${driver} ${flags} --timings kubernetes --name ${lab}`, {
          timeoutMs: 1_200_000,
        });
        await assertSilent(user, lab);
      });
  });
