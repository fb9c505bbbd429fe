import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { cgroupFolders } from './cgroup-folders.ts';
import { cgroupStats, statsV2 } from './cgroup-stats.ts';

test('cgroup v2 statistics are converted to the units of v1', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'cgroup-'));
  t.after(() => rm(folder, { recursive: true }));
  assert.equal(statsV2(folder, 5), undefined); // the container has just exited
  const files = {
    'memory.current': '5000\n',
    'memory.stat': 'anon 3000\nfile 1900\ninactive_file 1000\npgfault 7\npgmajfault 2\n',
    'cpu.stat': 'usage_usec 12\nuser_usec 8\nsystem_usec 4\nnr_periods 3\nnr_throttled 1\nthrottled_usec 6\n',
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  assert.deepEqual(statsV2(folder, 5), {
    atMs: 5,
    cpuNanoseconds: 12_000,
    userNanoseconds: 8_000,
    systemNanoseconds: 4_000,
    periods: 3,
    throttledPeriods: 1,
    throttledNanoseconds: 6_000,
    memoryBytes: 5000,
    workingSetBytes: 4000,
    rssBytes: 3000,
    cacheBytes: 1900,
    pageFaults: 7,
    majorPageFaults: 2,
  });
  // The machine's root cgroup has no `memory.current` file.
  await rm(join(folder, 'memory.current'));
  assert.equal(statsV2(folder, 5)?.memoryBytes, 4900);
});

test("if the kubelet runs as a systemd unit, the node's root cgroup is used for statistics, on cgroup v1 and v2", async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'cgroup-'));
  t.after(() => rm(root, { recursive: true }));
  await mkdir(join(root, 'proc/self'), { recursive: true });
  const mounts =
    '1 0 0:1 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n2 0 0:2 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n';
  await writeFile(join(root, 'proc/self/mountinfo'), mounts);
  const folders = await cgroupFolders(
    '4:memory:/system.slice/kubelet.service\n0::/init/system.slice/kubelet.service\n',
    root,
  );
  assert.deepEqual([...folders.values()], [join(root, 'sys/fs/cgroup/memory'), join(root, 'sys/fs/cgroup')]);
});

test('on cgroup v2, pressure stall information is read for a container and for its pod', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'cgroup-'));
  t.after(() => rm(root, { recursive: true }));
  const write = async (path: string, text: string) => {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  };
  await write('proc/self/mountinfo', '1 0 0:1 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n');
  await write('proc/7/cgroup', '0::/pod1/c\n');
  for (const folder of ['pod1', 'pod1/c']) await write(`sys/fs/cgroup/${folder}/cpu.stat`, 'usage_usec 1');
  const read = () => cgroupStats(7, 0, 'c', root);
  assert.equal((await read())?.pressure, undefined);

  for (const [folder, total] of Object.entries({ pod1: 9, 'pod1/c': 5 }))
    for (const name of ['cpu', 'memory', 'io'])
      await write(
        `sys/fs/cgroup/${folder}/${name}.pressure`,
        `some avg10=1.50 avg60=0.25 avg300=0.05 total=${total}\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=2\n`,
      );
  const { pressure, podPressure } = (await read()) ?? {};
  assert.deepEqual(pressure?.io.some, { avg10: 1.5, avg60: 0.25, avg300: 0.05, total: 5 });
  assert.deepEqual([pressure?.cpu.full.total, podPressure?.memory.some.total], [2, 9]);
});
