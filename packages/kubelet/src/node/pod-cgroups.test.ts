import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { containerResources } from '../core/resources.ts';
import type { PodObject } from '../core/types.ts';
import { PodCgroups } from './pod-cgroups.ts';

const pod = (uid: string, spec: object) =>
  ({ metadata: { name: uid, uid }, spec: { containers: [{ name: 'c' }], ...spec } }) as unknown as PodObject;
const limits = { cpu: '1', memory: '32Mi' };

const whole = pod('whole', {
  resources: { requests: { cpu: '500m' }, limits: { cpu: '1500m', memory: '64Mi' } },
});
const idle = pod('idle', {});
const equal = pod('equal', { containers: [{ name: 'c', resources: { limits, requests: limits } }] });
const partly = pod('partly', {
  containers: [{ name: 'a', resources: { limits, requests: limits } }, { name: 'b' }],
});

test('without the memory controller, only CPU settings reach the cgroups and the runtime', async (t) => {
  const mount = await mkdtemp(join(tmpdir(), 'cgroups-'));
  t.after(() => rm(mount, { recursive: true }));
  const size = { cpuMillis: 4000, memoryBytes: 2 ** 32, missingControllers: ['memory'] };
  const cgroups = new PodCgroups({
    root: '/',
    log: silentLogger,
    mount,
    pods: () => [equal],
    size,
    allocatable: size,
  });
  assert.equal(await cgroups.prepare(equal), '/kubepods/podequal');
  assert.equal(cgroups.parentOf(equal), '/kubepods/podequal');
  assert.deepEqual(await readdir(mount), ['cpu']);
  const resources = equal.spec.containers.map((container) => containerResources(equal, container, size));
  assert.deepEqual(resources, [{ cpuShares: 1024, cpuQuotaUs: 100_000, oomScoreAdj: 0 }]);
});

for (const version of [1, 2]) {
  test(`the processes of all pods, and of each pod if asked, are limited with cgroup v${version}`, async (t) => {
    const mount = await mkdtemp(join(tmpdir(), 'cgroups-'));
    t.after(() => rm(mount, { recursive: true }));
    const size = { cpuMillis: 4000, memoryBytes: 2 ** 32 };
    const options = {
      root: '/',
      log: silentLogger,
      mount,
      pods: () => [equal],
      size,
      allocatable: size,
      podPids: 50,
    };
    assert.throws(() => new PodCgroups(options), /needs the pids cgroup controller/);

    const top = version === 1 ? join(mount, 'pids') : mount;
    await mkdir(top, { recursive: true });
    await writeFile(join(top, version === 1 ? 'cgroup.procs' : 'cgroup.controllers'), 'cpu memory pids');
    const cgroups = new PodCgroups(options);
    await cgroups.enforceAllocatable();
    await cgroups.prepare(equal);

    const read = (file: string) => readFile(join(top, 'kubepods', file), 'utf8');
    assert.deepEqual([await read('pids.max'), await read('podequal/pids.max')], ['8192', '50']);
    if (version === 2) assert.equal(await read('cgroup.subtree_control'), '+cpu +memory +pids');
  });

  test(`pod cgroups are nested under their QoS class with cgroup v${version}`, async (t) => {
    const mount = await mkdtemp(join(tmpdir(), 'cgroups-'));
    t.after(() => rm(mount, { recursive: true }));
    if (version === 2) await writeFile(join(mount, 'cgroup.controllers'), 'cpu memory');
    const cgroups = new PodCgroups({
      root: '/lab/node-1',
      log: silentLogger,
      mount,
      pods: () => [whole, idle, equal, partly],
      size: { cpuMillis: 4000, memoryBytes: 2 ** 32 },
      allocatable: { cpuMillis: 3000, memoryBytes: 2 ** 31 },
    });
    const parent = '/lab/node-1/kubepods';
    assert.equal(await cgroups.enforceAllocatable(), true);
    const parents = [];
    for (const each of [whole, idle, equal, partly]) parents.push(await cgroups.prepare(each));
    assert.deepEqual(parents, [
      `${parent}/burstable/podwhole`,
      `${parent}/besteffort/podidle`,
      `${parent}/podequal`,
      `${parent}/burstable/podpartly`,
    ]);
    assert.equal(cgroups.parentOf(equal), `${parent}/podequal`);
    assert.deepEqual((await cgroups.podUids()).toSorted(), ['equal', 'idle', 'partly', 'whole']);
    const read = (group: string) => {
      const files =
        version === 1
          ? [
              `cpu${parent}${group}/cpu.shares`,
              `cpu${parent}${group}/cpu.cfs_quota_us`,
              `memory${parent}${group}/memory.limit_in_bytes`,
            ]
          : ['cpu.weight', 'cpu.max', 'memory.max'].map((file) => `${parent}${group}/${file}`);
      return Promise.all(files.map((file) => readFile(join(mount, file), 'utf8')));
    };
    const [none, quota] = version === 1 ? ['-1', ''] : ['max', ' 100000'];
    const weight = (shares: string, v2: string) => (version === 1 ? shares : v2);
    assert.deepEqual(await read('/burstable/podwhole'), [
      weight('512', '20'),
      `150000${quota}`,
      String(64 * 2 ** 20),
    ]);
    assert.deepEqual(await read('/podequal'), [weight('1024', '39'), `100000${quota}`, String(32 * 2 ** 20)]);
    assert.deepEqual(await read('/burstable/podpartly'), [weight('1024', '39'), none + quota, none]);
    assert.deepEqual(await read('/burstable'), [weight('1536', '59'), none + quota, none]);
    assert.deepEqual(await read(''), [weight('3072', '118'), none + quota, String(2 ** 31)]);
    assert.deepEqual(await read('/besteffort'), [weight('2', '1'), none + quota, none]);

    // The pod's CPU limit is raised before its containers are resized, and its memory limit is lowered only
    // afterwards.
    const resized = pod('equal', { resources: { limits: { cpu: '2', memory: '16Mi' } } });
    const limitsNow = async () => (await read('/podequal')).slice(1);
    await assert.rejects(
      cgroups.resize(equal, resized, () => Promise.reject(new Error('busy'))),
      /busy/,
    );
    assert.deepEqual(await limitsNow(), [`100000${quota}`, String(32 * 2 ** 20)]);
    await cgroups.resize(equal, resized, async () => {
      assert.deepEqual(await limitsNow(), [`200000${quota}`, String(32 * 2 ** 20)]);
    });
    assert.deepEqual(await limitsNow(), [`200000${quota}`, String(16 * 2 ** 20)]);

    const usage =
      version === 1 ? `memory${parent}/podequal/memory.usage_in_bytes` : `${parent}/podequal/memory.current`;
    await writeFile(join(mount, usage), '4096\n');
    assert.equal(await cgroups.memoryUsage(equal), 4096);
  });
}

for (const version of [1, 2]) {
  test(`the CPU period, exclusive CPUs and memory protection with cgroup v${version}`, async (t) => {
    const mount = await mkdtemp(join(tmpdir(), 'cgroups-'));
    t.after(() => rm(mount, { recursive: true }));
    const shared = ['kubepods/memory.min', 'kubepods/memory.low', 'kubepods/burstable/memory.low'];
    if (version === 2) {
      await mkdir(join(mount, 'kubepods/burstable'), { recursive: true });
      for (const file of ['cgroup.controllers', ...shared]) await writeFile(join(mount, file), '');
    }
    const memoryControls = { throttlingFactor: 1, protectsRequests: true, swapRatio: 0, allocatableBytes: 0 };
    const size = { cpuMillis: 4000, memoryBytes: 2 ** 32, cpuPeriodUs: 20_000, memoryControls };
    const options = { root: '/', log: silentLogger, mount, size, allocatable: size };
    const cgroups = new PodCgroups({
      ...options,
      pods: () => [whole, equal, partly],
      hasExclusiveCpus: (one) => one === equal,
    });
    for (const one of [whole, equal]) assert.ok(await cgroups.prepare(one));
    const read = (...files: string[]) =>
      Promise.all(files.map((file) => readFile(join(mount, file), 'utf8')));
    const [ofWhole, ofEqual] = ['kubepods/burstable/podwhole', 'kubepods/podequal'];

    if (version === 1) {
      const files = [
        `${ofWhole}/cpu.cfs_period_us`,
        `${ofWhole}/cpu.cfs_quota_us`,
        `${ofEqual}/cpu.cfs_quota_us`,
      ];
      assert.deepEqual(await read(...files.map((file) => `cpu/${file}`)), ['20000', '30000', '-1']);
      assert.deepEqual(await readdir(join(mount, 'memory', ofEqual)), ['memory.limit_in_bytes']);
      return;
    }
    const mib = (...amounts: number[]) => amounts.map((amount) => String(amount * 2 ** 20));
    assert.deepEqual(await read(`${ofWhole}/cpu.max`, `${ofEqual}/cpu.max`), ['30000 20000', 'max 100000']);
    assert.deepEqual(
      await read(`${ofWhole}/memory.high`, `${ofEqual}/memory.min`, ...shared),
      mib(64, 32, 64, 32, 32),
    );

    const plain = { ...size, memoryControls: undefined };
    await new PodCgroups({ ...options, size: plain, pods: () => [equal] }).enforceAllocatable();
    assert.deepEqual(await read(...shared), ['0', '0', '0']);
  });
}

test('a container gets a quota for the configured period, unless it has exclusive CPUs', () => {
  const size = { cpuMillis: 4000, memoryBytes: 2 ** 32, cpuPeriodUs: 20_000 };
  const quotas = [false, true].map((isExclusive) => {
    const { cpuQuotaUs, cpuPeriodUs } = containerResources(
      equal,
      { name: 'c', resources: { limits } },
      size,
      isExclusive,
    );
    return [cpuQuotaUs, cpuPeriodUs];
  });
  assert.deepEqual(quotas, [
    [20_000, 20_000],
    [undefined, undefined],
  ]);
});
