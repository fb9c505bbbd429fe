import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { daemonConfig, engineEnvironment, proxiesOfDaemon, withMachineSettings } from '@kubelab/lab/folder';
import { dockerdCommand } from './children.ts';
import { containerdConfig, registryHosts } from './containerd.ts';
import type { NodeFlags } from './flags.ts';
import { limitFiles } from './limits.ts';
import { delegateUnified } from './prepare.ts';

suite("a node's environment", () => {
  test("a node's engine copies only the registry settings from the host's engine", () => {
    const host = {
      'exec-opts': ['native.cgroupdriver=systemd'],
      'data-root': '/mnt/docker',
      bip: '172.30.0.1/24',
      'registry-mirrors': ['https://mirror.example'],
    };
    assert.deepEqual(daemonConfig(host, {}), { 'registry-mirrors': ['https://mirror.example'] });
    assert.deepEqual(
      daemonConfig(host, {
        registryMirrors: ['http://10.0.0.1:5000'],
        insecureRegistries: ['localhost:5001'],
      }),
      {
        'registry-mirrors': ['http://10.0.0.1:5000', 'https://mirror.example'],
        'insecure-registries': ['localhost:5001'],
      },
    );
    assert.deepEqual(daemonConfig(undefined, {}), {});
  });

  test("the host's registry mirrors and insecure registries become one containerd hosts file per registry", () => {
    const host = {
      'registry-mirrors': ['https://mirror.example'],
      'insecure-registries': ['registry.lan:5000', '10.0.0.0/8'],
    };
    const files = registryHosts(withMachineSettings(host, {}));
    assert.deepEqual([...files.keys()], ['docker.io', 'registry.lan:5000']);
    assert.match(
      files.get('docker.io') ?? '',
      /^server = "https:\/\/registry-1.*\n\[host."https:\/\/mirror.example"\]/,
    );
    assert.match(
      files.get('registry.lan:5000') ?? '',
      /\[host."http:\/\/registry.lan:5000"\]\n.*\n {2}skip_verify = true/,
    );
  });

  test('containerd keeps the path of an endpoint, but appends /v2 to that of a Docker mirror', () => {
    const files = registryHosts({
      registryMirrors: ['https://hub.test/cache'],
      hostMirrors: { 'quay.io': ['https://harbor.test/v2/quay'], 'ghcr.io': ['https://plain.test/'] },
    });
    const overriding = [...files].filter(([, text]) => text.includes('override_path = true'));
    assert.deepEqual(
      overriding.map(([host]) => host),
      ['quay.io'],
    );
  });

  test('for a registry or mirror listed in `unverified`, containerd uses HTTPS with skip_verify, never plain HTTP', () => {
    const files = registryHosts({
      registryMirrors: ['https://hub.test', 'https://other.test'],
      unverified: ['hub.test'],
    });
    assert.match(
      files.get('docker.io') ?? '',
      /hub.test"\]\n.*\n.*verify = true\n.*other.test"\]\n.*\n.*verify = false/,
    );
    assert.match(files.get('hub.test') ?? '', /^\[host."https:\/\/hub.test"\]\n.*\n.*verify = true\n$/);
  });

  test("a container engine uses the lab's proxy or the one in its environment, but never a proxy on loopback", () => {
    const set = (settings: Record<string, string>, inherited: Record<string, string>) =>
      Object.entries(engineEnvironment({ env: settings }, inherited, ['10.244.0.0/16']))
        .filter(([, value]) => value !== '')
        .map(([name, value]) => `${name}=${value}`);
    assert.deepEqual(set({}, { https_proxy: 'http://shell:3128', no_proxy: '.corp, intranet' }), [
      'HTTPS_PROXY=http://shell:3128',
      'NO_PROXY=.corp,intranet,localhost,127.0.0.1,10.244.0.0/16',
    ]);
    assert.equal(set({ HTTP_PROXY: 'lab:1' }, { HTTPS_PROXY: 'shell:1' })[0], 'HTTP_PROXY=lab:1');
    assert.deepEqual(set({}, { http_proxy: 'localhost:3128', HTTPS_PROXY: 'http://127.0.0.1:3128' }), []);
    // The variable is set to an empty string to override the value that the engine would otherwise inherit.
    assert.equal(engineEnvironment({}, { http_proxy: 'localhost:3128' }, []).http_proxy, '');
    assert.equal(proxiesOfDaemon({ proxies: { 'https-proxy': 'http://a:1' } }).httpsProxy, 'http://a:1');
  });

  test("with cgroup v2, the node's processes leave the root cgroup before controllers are delegated", async (t) => {
    const root = await mkdtemp(join(tmpdir(), 'cgroups-'));
    t.after(() => rm(root, { recursive: true }));
    await delegateUnified(silentLogger, root);
    assert.deepEqual(await readdir(root), []); // version 1
    await writeFile(join(root, 'cgroup.controllers'), 'cpu memory pids\n');
    await writeFile(join(root, 'cgroup.procs'), '7\n');
    await delegateUnified(silentLogger, root);
    assert.equal(await readFile(join(root, 'init/cgroup.procs'), 'utf8'), '7');
    assert.equal(await readFile(join(root, 'cgroup.subtree_control'), 'utf8'), '+cpu +memory +pids');
  });

  test('a node is limited to its declared CPU and memory', () => {
    const capacity = 'cpu=500m,memory=2Gi,pods=110';
    assert.deepEqual(limitFiles(capacity, true), [
      ['cpu.max', '50000 100000'],
      ['memory.max', '2147483648'],
    ]);
    assert.deepEqual(limitFiles(capacity, false), [
      ['cpu/cpu.cfs_period_us', '100000'],
      ['cpu/cpu.cfs_quota_us', '50000'],
      ['memory/memory.limit_in_bytes', '2147483648'],
    ]);
  });
});

test("the node's engine runs with iptables and ip6tables disabled", () => {
  const { args } = dockerdCommand({ 'data-dir': '/data' } as NodeFlags, '10.244.1.0/24,fd00:10:244:1::/64');
  assert.deepEqual(
    args.filter((word) => word.includes('tables')),
    ['--iptables=false', '--ip6tables=false'],
  );
});

test("containerd's restrict_oom_score_adj is true only on nodes that cannot lower OOM scores", () => {
  const cni = { programs: '/opt/cni/bin', config: '/etc/cni/net.d' };
  assert.match(containerdConfig('/data', '/hosts', cni, true), /restrict_oom_score_adj = false/);
  assert.match(containerdConfig('/data', '/hosts', cni, false), /restrict_oom_score_adj = true/);
});

test('containerd lets pods without root listen on low ports and use ping', () => {
  const config = containerdConfig('/data', '/hosts', { programs: '/bin', config: '/net.d' }, true);
  assert.match(config, /\.cri"\][^[]*enable_unprivileged_ports = true\s+enable_unprivileged_icmp = true/);
});
