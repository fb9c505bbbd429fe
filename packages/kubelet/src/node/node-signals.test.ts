import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { cgroupStats } from '../runtime/docker/cgroup-stats.ts';
import { nodeSignals } from './node-signals.ts';

type Files = Readonly<Record<string, string>>;

const MI = 2 ** 20;
const KUBELET = 7;
const CONTAINER = 8;

/**
 * Returns the files of a v2 cgroup that has used `seconds` of CPU time and `mi` MiB of memory, plus 50 MiB of
 * reclaimable cache.
 */
const v2 = (path: string, mi: number, seconds: number): Files => ({
  [`sys/fs/cgroup${path}/memory.current`]: `${(mi + 50) * MI}\n`,
  [`sys/fs/cgroup${path}/memory.stat`]: `inactive_file ${50 * MI}\n`,
  [`sys/fs/cgroup${path}/cpu.stat`]: `usage_usec ${seconds * 1e6}\n`,
});
const v1 = (path: string, mi: number, seconds: number): Files => ({
  [`sys/fs/cgroup/memory${path}/memory.usage_in_bytes`]: `${(mi + 50) * MI}\n`,
  [`sys/fs/cgroup/memory${path}/memory.stat`]: `inactive_file 0\ntotal_inactive_file ${50 * MI}\n`,
  [`sys/fs/cgroup/cpu,cpuacct${path}/cpuacct.usage`]: `${seconds * 1e9}\n`,
});

const inV2 = (top: string, kubelet: string, container: string): Files => ({
  'proc/self/mountinfo': `35 25 0:30 ${top} /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup rw,nsdelegate\n`,
  [`proc/${KUBELET}/cgroup`]: `0::${kubelet}\n`,
  [`proc/${CONTAINER}/cgroup`]: `0::${container}\n`,
});
const inV1 = (top: string, kubelet: string, container: string): Files => ({
  'proc/self/mountinfo': [
    '30 25 0:26 / /sys/fs/cgroup rw - tmpfs tmpfs rw,mode=755',
    `31 30 0:27 ${top} /sys/fs/cgroup/cpu,cpuacct rw master:4 - cgroup cgroup rw,cpu,cpuacct`,
    `32 30 0:28 ${top} /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory`,
    '33 30 0:29 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw',
  ].join('\n'),
  [`proc/${KUBELET}/cgroup`]: `4:memory:${kubelet}\n3:cpu,cpuacct:${kubelet}\n0::/\n`,
  [`proc/${CONTAINER}/cgroup`]: `4:memory:${container}\n3:cpu,cpuacct:${container}\n0::/\n`,
});

/**
 * In each of these setups, the node uses 200 MiB of memory, its container uses 30 MiB, and the whole machine
 * uses 6000 MiB.
 */
const MACHINES: Readonly<Record<string, Files>> = {
  'a container on cgroup v2, with a cgroup namespace': {
    ...inV2('/', '/init', '/kubepods/c0ffee'),
    ...v2('', 200, 9),
    ...v2('/init', 170, 7),
    ...v2('/kubepods/c0ffee', 30, 2),
  },
  'namespaces on cgroup v2': {
    ...inV2('/', '/lab/node-1/init', '/lab/node-1/kubepods/c0ffee'),
    ...v2('', 6000, 500),
    ...v2('/lab/node-1', 200, 9),
    ...v2('/lab/node-1/kubepods/c0ffee', 30, 2),
  },
  'a container on cgroup v1, without a cgroup namespace': {
    ...inV1('/docker/abc', '/docker/abc', '/docker/abc/kubepods/c0ffee'),
    ...v1('', 200, 9),
    ...v1('/kubepods/c0ffee', 30, 2),
  },
  'a container on cgroup v1, with a cgroup namespace': {
    ...inV1('/', '/', '/kubepods/c0ffee'),
    ...v1('', 200, 9),
    ...v1('/kubepods/c0ffee', 30, 2),
  },
  'namespaces on cgroup v1': {
    ...inV1('/', '/lab/node-1', '/lab/node-1/kubepods/c0ffee'),
    ...v1('', 6000, 500),
    ...v1('/lab/node-1', 200, 9),
    ...v1('/lab/node-1/kubepods/c0ffee', 30, 2),
  },
};

async function machine(t: TestContext, files: Files): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), 'machine-'));
  t.after(() => rm(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  }
  return root;
}

const signalsOf = (root: string) =>
  nodeSignals({
    rootDir: root,
    memoryBytes: 2048 * MI,
    nodeStats: () => cgroupStats(KUBELET, 0, '', root),
    imagePath: async () => undefined,
  });

for (const [name, files] of Object.entries(MACHINES)) {
  test(`a node in ${name} reports only its own memory and CPU usage`, async (t) => {
    const root = await machine(t, files);
    assert.deepEqual((await signalsOf(root))['memory.available'], {
      available: 1848 * MI,
      capacity: 2048 * MI,
    });
    assert.equal((await cgroupStats(KUBELET, 0, '', root))?.cpuNanoseconds, 9e9);
    const container = await cgroupStats(CONTAINER, 0, 'c0ffee', root);
    assert.deepEqual([container?.workingSetBytes, container?.cpuNanoseconds], [30 * MI, 2e9]);
  });
}

test("a node whose cgroup is not visible reports no memory usage, rather than the machine's or another node's", async (t) => {
  const root = await machine(t, { ...inV1('/docker/abc', '/docker/abcd', '/'), ...v1('', 6000, 500) });
  assert.equal((await signalsOf(root))['memory.available'], undefined);
});
