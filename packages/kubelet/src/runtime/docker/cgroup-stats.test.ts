import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { statsV2 } from './cgroup-stats.ts';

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
  // The machine's root cgroup has no usage figure.
  await rm(join(folder, 'memory.current'));
  assert.equal(statsV2(folder, 5)?.memoryBytes, 4900);
});
