import assert from 'node:assert/strict';
import { after, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { execute, TestLab } from '../support/lab.ts';
import { NO_PROMETHEUS, TestPrometheus } from '../support/prometheus.ts';

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  return NO_PROMETHEUS;
}

suite('Prometheus', { skip: unavailable(), timeout: 600_000 }, () => {
  const lab = new TestLab('metrics');
  const prometheus = new TestPrometheus(lab);
  after(async () => {
    prometheus.stop();
    await lab.remove();
  });

  test('Prometheus scrapes every process of a lab with the configuration from "kubelab prometheus"', async () => {
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1'];
    await lab.ok(['up', '--driver', 'netns', '--yes', ...few], { timeoutMs: 240_000 });
    await prometheus.start();
    const jobs = await eventually(
      'all targets are up',
      async () => {
        const found = await prometheus.targets();
        const down = found.filter(({ health }) => health !== 'up');
        if (down.length > 0)
          throw new Error(JSON.stringify(down.map(({ labels, lastError }) => [labels, lastError])));
        return found.length === 0 ? undefined : found.map(({ labels }) => labels.job);
      },
      60_000,
      500,
    );
    const expected =
      'apiserver cadvisor controller-manager dashboard dns etcd images ingress kube-proxy kubelet lb scheduler';
    assert.deepEqual([...new Set(jobs)].toSorted(), expected.split(' '));

    const stranger = (await lab.kubectlOk(['create', 'token', 'default'])).trim();
    for (const { labels } of (await prometheus.targets()).filter(({ labels }) => labels.job !== 'etcd')) {
      const codes = await Promise.all(
        [undefined, 'wrong', stranger].map(async (bearer) => {
          const header = bearer === undefined ? [] : ['--header', `Authorization: Bearer ${bearer}`];
          const words = ['-sko', '/dev/null', '-w', '%{http_code}', ...header];
          return (await execute('curl', [...words, `https://${labels.instance}/metrics`])).stdout;
        }),
      );
      // The control plane allows anonymous requests but grants them no permissions, so it returns 403 instead
      // of 401.
      const anonymous = ['apiserver', 'controller-manager', 'scheduler'].includes(labels.job) ? '403' : '401';
      assert.deepEqual(codes, [anonymous, '401', '403'], labels.job);
    }
  });
});
