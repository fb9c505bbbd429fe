import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { freezePods } from './freeze-pods.ts';

const skip = process.platform !== 'linux' && 'needs Linux';
const PLACES = ['node-1', 'node-2', 'shared'].map((name) => ({ name, path: '', via: [] }));
const pod = (uid: string, nodeName: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: uid, uid, creationTimestamp: '', resourceVersion: '1' },
  spec: { nodeName, containers: [] },
});
/** The pod on node-2 has no cgroup. */
const PODS = [pod('a', 'node-1'), pod('b', 'node-1'), pod('d', 'node-2')];

async function fakeCgroups(t: TestContext, hierarchy: string, file: string) {
  const root = await mkdtemp(join(tmpdir(), 'kubelab-cgroups-'));
  t.after(() => rm(root, { recursive: true }));
  const paths = ['poda', 'burstable/podb', 'podc'].map((group) =>
    join(root, hierarchy, 'node-1/kubepods', group, file),
  );
  for (const path of paths) {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, 'untouched');
  }
  return {
    root,
    states: () => Promise.all(paths.map(async (path) => (await readFile(path, 'utf8')).trim())),
  };
}

for (const [version, hierarchy, file, frozen, thawed] of [
  ['v1', 'freezer', 'freezer.state', 'FROZEN', 'THAWED'],
  ['v2', '', 'cgroup.freeze', '1', '0'],
] as const)
  test(`only the given pods are frozen and thawed with cgroup ${version}`, { skip }, async (t) => {
    const { root, states } = await fakeCgroups(t, hierarchy, file);
    {
      await using _frozen = await freezePods(PLACES, PODS, { cgroups: root, warn: assert.fail });
      assert.deepEqual(await states(), [frozen, frozen, 'untouched']);
    }
    assert.deepEqual(await states(), [thawed, thawed, 'untouched']);
  });

test('warns if the pods were thawed before the copy finished', { skip }, async (t) => {
  const { root, states } = await fakeCgroups(t, '', 'cgroup.freeze');
  const warnings: string[] = [];
  {
    const warn = (line: string) => void warnings.push(line);
    await using _frozen = await freezePods(PLACES, PODS, { cgroups: root, seconds: 0.05, warn });
    await eventually('the pods are thawed', async () => (await states()).join() === '0,0,untouched');
  }
  assert.match(warnings.join(), /^warning: the pods on node-1 resumed after 0.05 s/);
});

test('pods are thawed if the process that froze them is killed', { skip }, async (t) => {
  const { root, states } = await fakeCgroups(t, '', 'cgroup.freeze');
  const script = `import { freezePods } from ${JSON.stringify(import.meta.resolve('./freeze-pods.ts'))};
    await freezePods(...${JSON.stringify([PLACES, PODS, { cgroups: root }])});
    process.kill(process.pid, 'SIGKILL');`;
  assert.equal(spawnSync(process.execPath, ['--input-type=module', '--eval', script]).signal, 'SIGKILL');
  await eventually('the pods are thawed', async () => (await states()).join() === '0,0,untouched');
});
