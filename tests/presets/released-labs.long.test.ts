// needs: engine
/**
 * A preset's lab from version 0.6.0, which lacked kubeadm's conventions, keeps its names and its room for
 * pods.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { commitMissing, extractCommit } from '../installation/check-out.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';
import { labFacts, pendingOf } from './observe.ts';

const RELEASE = '8107e705';
const SLOW = { timeoutMs: 1_800_000 };

suite('labs of 0.6.0', {
  skip: (await commitMissing(RELEASE)) || (await reserveEngine()),
  timeout: 3_600_000,
}, () => {
  let [checkout, stopEngine] = ['', () => Promise.resolve()];
  before(async () => {
    stopEngine = await startEngine();
    checkout = await mkdtemp(join(tmpdir(), 'kubelab-release-'));
    await extractCommit(RELEASE, checkout);
  });
  after(async () => {
    await rm(checkout, { recursive: true, force: true });
    await stopEngine();
  });

  for (const [like, node] of [
    ['kubeadm', 'controlplane'],
    ['docker-desktop', 'docker-desktop'],
  ] as const)
    test(like, async () => {
      await using user = new KindCaller('docker');
      const lab = ownName('like');
      const up = `kubelab up --driver docker --like ${like} --merge-kubeconfig --name ${lab}`;
      const facts = async () =>
        (await labFacts(user, lab, node))
          .filter((fact) => /^(Node|Pod (?!default)|Deployment|kubeconfig)/.test(fact))
          .toSorted();

      await user.output(`${checkout}/${up}`, SLOW);
      const old = await facts();
      assert.match(await user.output(up, SLOW), /^Restarting with kubelab/m);
      assert.deepEqual(await facts(), old);
      // The pods request the whole node, except for the share of kubeadm's CoreDNS.
      assert.equal(await pendingOf(user, 2, like === 'kubeadm' ? '1900m' : '2'), 0);
      if (like !== 'kubeadm') return;

      await user.output(
        `kubelab shell ${node} --name ${lab} -- sh -ec 'test ! -L ~/.kube/config; kubectl get nodes'`,
      );
      const scan = await user.run(`kubelab why -n kube-system --name ${lab}`);
      assert.match(scan.stdout, /^Kubernetes reports no problem/);
      assert.doesNotMatch(scan.stdout, /address(?!es)/);
    });
});
