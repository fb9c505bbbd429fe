import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { addReferencePlugins, forgetSandboxes, STANDARD_CNI } from './cni-folders.ts';
import { bridgeFiles, networkConfig } from './containerd.ts';
import { writeFiles } from './files.ts';

test("reference plugins are copied if installed, and never replace the user's", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
  t.after(() => rm(folder, { recursive: true }));
  const [installed, own] = [join(folder, 'installed'), join(folder, 'own')];
  await mkdir(installed);
  await addReferencePlugins(own, [installed]);
  assert.deepEqual(await readdir(own), ['loopback']);

  await writeFile(join(own, 'portmap'), 'own');
  for (const name of ['bridge', 'portmap', 'dhcp']) await writeFile(join(installed, name), 'installed');
  await addReferencePlugins(own, [join(folder, 'missing'), installed]);
  assert.deepEqual(await readdir(own), ['bridge', 'loopback', 'portmap']);
  assert.equal(await readFile(join(own, 'portmap'), 'utf8'), 'own');

  for (const remains of ['', 'inst']) {
    await writeFile(join(own, 'bridge'), remains);
    await addReferencePlugins(own, [installed]);
    assert.equal(await readFile(join(own, 'bridge'), 'utf8'), 'installed');
  }
});

test("a node forgets the results and leases of its last boot, and other plugins' empty files", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
  t.after(() => rm(folder, { recursive: true }));
  const kept = { 'flannel/whole': '{}', 'networks/a/last_reserved_ip.0': '10.0.0.2' };
  const stale = { 'results/kubelab-1-eth0': '{}', 'networks/a/10.0.0.2': '1', 'flannel/empty': '' };
  await writeFiles(folder, { ...kept, ...stale });

  await forgetSandboxes(folder);

  const left = Object.keys({ ...kept, ...stale }).filter((path) => existsSync(join(folder, path)));
  assert.deepEqual(left, Object.keys(kept));
});

test('the network file keeps chained plugins and follows the pod CIDR, and a damaged one is replaced', async () => {
  const updated = async (present: string): Promise<unknown> => {
    const files = await bridgeFiles(STANDARD_CNI, '10.244.2.0/24', present);
    return JSON.parse(files['/etc/cni/net.d/10-kubelab.conflist'] ?? '');
  };
  const [old, wanted] = [networkConfig('10.244.1.0/24,fd00:1::/64'), networkConfig('10.244.2.0/24')];
  const chained = ({ plugins }: typeof old) => ({
    ...old,
    plugins: [...plugins, { type: 'tuning', mtu: 1300 }],
  });

  assert.deepEqual(await updated(JSON.stringify(chained(old))), chained(wanted));
  for (const damaged of ['', '{"plugins": [', 'null', '{"plugins": 1}'])
    assert.deepEqual(await updated(damaged), wanted);
});
