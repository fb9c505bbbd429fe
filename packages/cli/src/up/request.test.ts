import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, test } from 'node:test';
import { planLab } from '@kubelab/lab/plan';
import { testAllocator } from '@kubelab/lab/testing';
import { requireCompatible } from './compatibility.ts';
import type { UpFlags } from './flags.ts';
import { readConfigFile } from './config-file.ts';
import { requestOf, unusualDefaults } from './request.ts';

const folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
after(() => rm(folder, { recursive: true }));

async function read(text: string) {
  await writeFile(join(folder, 'lab.yaml'), text);
  return readConfigFile(join(folder, 'lab.yaml'));
}

test("a relative hostPath resolves against the file's folder (kubelab config) or the working directory (kind config)", async () => {
  const mounts = '[{hostPath: data, containerPath: /data}]';
  const pathOf = async (text: string) => (await read(text)).nodes?.[0]?.mounts?.[0]?.hostPath;
  assert.equal(await pathOf(`nodes: [{mounts: ${mounts}}]`), join(folder, 'data'));
  assert.equal(await pathOf(`{kind: Cluster, nodes: [{extraMounts: ${mounts}}]}`), resolve('data'));
});

test('if a configuration file exceeds a limit, the error names the limit', async () => {
  await assert.rejects(read('#'.repeat(2 ** 20 + 1)), /lab\.yaml is larger than 1 MiB/);
  await assert.rejects(read('['.repeat(1000)), /lab\.yaml is nested deeper than 100 levels/);
  await assert.rejects(read('\n'.repeat(200_001)), /lab\.yaml has more than 200000 tokens/);
  await assert.rejects(read(`[&a x, ${'*a, '.repeat(1001)}]`), /lab\.yaml has more than 1000 aliases/);
});

test('a light lab defaults to one hollow node, and cannot be converted to a regular lab', async () => {
  const none = { notices: [] };
  const wanted = requestOf('lab', {}, await read('light: true'), undefined);
  assert.deepEqual([wanted.driver, wanted.nodes, wanted.etcd, wanted.apiservers], ['hollow', 1, 1, 1]);
  assert.equal(requestOf('lab', { light: true, driver: 'netns' }, none, undefined).driver, 'netns');
  const plan = planLab({ ...wanted, driver: 'hollow' }, testAllocator());
  assert.equal(requestOf('lab', { nodes: 2 }, none, plan).light, true);
  const refused: readonly (readonly [UpFlags, typeof plan | undefined, RegExp])[] = [
    [{ light: false }, plan, /lab "lab" is a light lab/],
    [{ light: true }, { ...plan, light: undefined }, /lab "lab" is not a light lab/],
    [{ apiservers: 2 }, plan, /API servers cannot be added/],
    [{ light: true, 'control-plane': 'pods' }, undefined, /one process, so it cannot run as pods/],
    [
      { light: true, driver: 'docker', etcd: 3 },
      undefined,
      /can have only one etcd member and one API server/,
    ],
  ];
  for (const [flags, current, message] of refused)
    assert.throws(() => requestOf('lab', flags, none, current), message);
});

test('a lab with `cni: none` needs real nodes and containerd, and keeps its CNI setting', async () => {
  const none = { notices: [] };
  for (const text of ['cni: none', '{kind: Cluster, networking: {disableDefaultCNI: true}}']) {
    const config = await read(text);
    const { cni, runtime } = requestOf('lab', {}, config, undefined);
    assert.deepEqual([cni, runtime, config.notices], ['none', 'containerd', []]);
  }
  const usual = await read('{kind: Cluster, networking: {disableDefaultCNI: false}}');
  assert.equal(requestOf('lab', {}, usual, undefined).cni, 'kubelab');

  const wanted = { ...requestOf('lab', { cni: 'none' }, none, undefined), driver: 'docker' } as const;
  requireCompatible(wanted);
  assert.throws(() => requireCompatible({ ...wanted, driver: 'hollow' }), /requires real nodes/);
  assert.throws(() => requireCompatible({ ...wanted, runtime: 'docker' }), /requires containerd/);
  const plan = planLab(wanted, testAllocator());
  assert.equal(requestOf('lab', { nodes: 4 }, none, plan).cni, 'none');
  assert.throws(() => requestOf('lab', { cni: 'kubelab' }, none, plan), /was created with "--cni none"/);
  assert.throws(
    () => requestOf('lab', { cni: 'none' }, none, { ...plan, cni: undefined }),
    /was created with "--cni kubelab"/,
  );
  assert.throws(() => requestOf('lab', { cni: 'calico' }, none, undefined), /invalid argument "calico"/);
});

test('--flannel-backend=none in a k3d file applies only to a new lab', async () => {
  const config = await read('{kind: Simple, options: {k3s: {extraArgs: [{arg: --flannel-backend=none}]}}}');
  const create = (from: typeof config) =>
    planLab({ ...requestOf('lab', {}, from, undefined), driver: 'netns' }, testAllocator());
  const [older, newer] = [create(await read('kind: Simple')), create(config)];
  assert.equal(requestOf('lab', {}, config, newer).cni, 'none');
  assert.throws(() => requestOf('lab', {}, config, older), /was created with "--cni kubelab"/);
});

test('a new lab with more than 100 nodes has no replicas and says so, unless the user sets their number', () => {
  const config = { notices: [] };
  const shape = (flags: UpFlags) => {
    const { etcd, apiservers } = requestOf('big', flags, config, undefined);
    return [etcd, apiservers, unusualDefaults(flags, config).length];
  };

  assert.deepEqual(shape({ driver: 'hollow', nodes: 100 }), [3, 2, 0]);
  assert.deepEqual(shape({ driver: 'hollow', nodes: 101 }), [1, 1, 1]);
  assert.deepEqual(shape({ driver: 'hollow', nodes: 101, etcd: 3 }), [3, 2, 0]);
});
