/** Tests the migration of a lab of 0.2.0 whose control plane runs as static pods with JSON manifests. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { defaultCorefile } from '@kubelab/api/cluster-dns';
import { eventually } from '@kubelab/component-base/testing';
import { probeNetns } from '@kubelab/lab/netns';
import { withoutKubectl } from '../crashtest/support.ts';
import { execute, must, TestLab } from '../support/lab.ts';
import { commitMissing, extractCommit } from './check-out.ts';

const withoutNetns = await probeNetns().then((probe) => !probe.ok && probe.why);

suite('commit f6629346', { skip: withoutKubectl || (await commitMissing('f6629346')) }, () => {
  const options = { skip: withoutNetns, timeout: 3_000_000 };

  test("its static pods get kubeadm's files, and an edited manifest is kept", options, async (t) => {
    const lab = new TestLab('released');
    t.after(() => lab.remove());
    const checkout = join(lab.home, '.release');
    const slow = { timeoutMs: 1_200_000, env: { KUBELAB_HOME: lab.home } };
    const released = async (...words: string[]) =>
      must(words.join(' '), await execute(join(checkout, 'kubelab'), [...words, '--name', lab.name], slow));
    const onNode = (script: string) => lab.ok(['shell', 'node-1', '--', 'sh', '-ec', script]);
    await extractCommit('f6629346', checkout);

    await released('up', '--driver=netns', '--control-plane=pods', '--nodes=1', '--etcd=1', '--apiservers=1');
    await lab.kubectlOk(['create', 'configmap', 'kept']);
    await released('save', 'old');
    await released('stop');
    const edited = join(lab.folder, 'data/node-1/etc/kubernetes/manifests/kube-scheduler.json');
    await writeFile(edited, (await readFile(edited, 'utf8')).replace('"tier"', '"mine": "yes", "tier"'));

    await lab.ok(['reset', 'old'], slow);
    await lab.ok(['start'], slow);
    assert.deepEqual(
      (await onNode('ls /etc/kubernetes/manifests')).trim().split('\n'),
      ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'].map((name) => `${name}.yaml`),
    );
    await onNode('grep -q etcd-data /etc/kubernetes/manifests/etcd.yaml');
    await onNode('kubectl --kubeconfig /etc/kubernetes/admin.conf get configmap kept');
    await onNode('grep -q mine /etc/kubernetes/kube-scheduler.edited.json');
    const corefile = ['get', '-n', 'kube-system', 'configmap/coredns', '-o=jsonpath={.data.Corefile}'];
    await eventually(
      'the Corefile is migrated',
      async () => (await lab.kubectlOk(corefile)) === defaultCorefile('cluster.local'),
    );
  });
});
