import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { execute, TestLab } from '../support/lab.ts';

/** Debian's Prometheus scrapes every process of a lab, using a service account token. */
const PROMETHEUS = '/usr/bin/prometheus';
const PORT = await freePort();
const ROLE = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: prometheus}
rules:
- {apiGroups: [""], resources: [nodes, nodes/metrics], verbs: [get, list, watch]}
- {nonResourceURLs: [/metrics], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus}
subjects: [{kind: ServiceAccount, name: prometheus, namespace: default}]
`;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  return existsSync(PROMETHEUS) ? false : 'prometheus is not installed';
}

interface Target {
  readonly labels: { readonly job: string; readonly instance: string };
  readonly health: string;
  readonly lastError: string;
}

suite('Prometheus', { skip: unavailable(), timeout: 600_000 }, () => {
  const lab = new TestLab('metrics');
  let prometheus: ChildProcess | undefined;
  after(async () => {
    prometheus?.kill();
    await lab.remove();
  });

  test('Prometheus scrapes every process of a lab with the configuration from "kubelab prometheus"', async () => {
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1'];
    await lab.ok(['up', '--driver', 'netns', '--yes', ...few], { timeoutMs: 240_000 });
    await lab.kubectlOk(['apply', '-f', '-'], { input: ROLE });
    const folder = join(lab.home, 'prometheus');
    await mkdir(folder);
    const [token, config] = [join(folder, 'token'), join(folder, 'prometheus.yml')];
    await writeFile(token, await lab.kubectlOk(['create', 'token', 'prometheus']));
    const text = await lab.ok(['prometheus', '--token-file', token]);
    await writeFile(config, `global: {scrape_interval: 2s, scrape_timeout: 2s}\n${text}`);
    await chmod(folder, 0o700);
    const words = [`--config.file=${config}`, `--storage.tsdb.path=${folder}/data`];
    prometheus = spawn(PROMETHEUS, [...words, `--web.listen-address=127.0.0.1:${PORT}`], { stdio: 'ignore' });
    const targets = async () => {
      const response = await fetch(`http://127.0.0.1:${PORT}/api/v1/targets`);
      return ((await response.json()) as { data: { activeTargets: Target[] } }).data.activeTargets;
    };
    const jobs = await eventually(
      'all targets are up',
      async () => {
        const found = await targets();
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
    for (const { labels } of (await targets()).filter(({ labels }) => labels.job !== 'etcd')) {
      const codes = await Promise.all(
        [undefined, 'wrong', stranger].map(async (bearer) => {
          const header = bearer === undefined ? [] : ['--header', `Authorization: Bearer ${bearer}`];
          const words = ['-sko', '/dev/null', '-w', '%{http_code}', ...header];
          return (await execute('curl', [...words, `https://${labels.instance}/metrics`])).stdout;
        }),
      );
      // The control plane allows anonymous requests but grants them no permissions, so it returns 403 instead of 401.
      const anonymous = ['apiserver', 'controller-manager', 'scheduler'].includes(labels.job) ? '403' : '401';
      assert.deepEqual(codes, [anonymous, '401', '403'], labels.job);
    }
  });
});
