import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { freezePods } from './freeze-pods.ts';

const skip = process.platform !== 'linux' && 'needs Linux';
const node = {
  manifests: '',
  ownManifests: [],
  hasContainers: true,
  cgroup: 'node-1',
  open: () => assert.fail(),
};
const PLACE = { name: 'node-1', path: '', via: [], node };
/** The last pod has no cgroup. */
const UIDS = ['a', 'b', 'd'];

async function fakeCgroups(t: TestContext, hierarchy: string, file: string) {
  const root = await mkdtemp(join(tmpdir(), 'kubelab-cgroups-'));
  t.after(() => rm(root, { recursive: true }));
  const paths = ['poda', 'burstable/podb', 'podc'].map((group) =>
    join(root, hierarchy, 'node-1/kubepods', group, file),
  );
  // A lab that was restored from a backup has pods with the same UIDs.
  paths.push(join(root, hierarchy, 'copy/kubepods/poda', file));
  for (const path of paths) {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, 'untouched');
  }
  return {
    root,
    paths,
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
      await using _frozen = await freezePods(PLACE, UIDS, { cgroups: root });
      assert.deepEqual(await states(), [frozen, frozen, 'untouched', 'untouched']);
    }
    assert.deepEqual(await states(), [thawed, thawed, 'untouched', 'untouched']);
  });

test('the processes of frozen pods can be killed instead of resumed', { skip }, async (t) => {
  const { root } = await fakeCgroups(t, '', 'cgroup.freeze');
  const child = spawn('sleep', ['60']);
  await writeFile(join(root, 'node-1/kubepods/poda/cgroup.procs'), `0\n${child.pid}\n`);
  const exit = once(child, 'exit');

  await (await freezePods(PLACE, UIDS, { cgroups: root, kills: true }))[Symbol.asyncDispose]();
  assert.deepEqual(await exit, [null, 'SIGKILL']);
});

test('FREEZE-1 pods are thawed if the process that froze them is killed', { skip }, async (t) => {
  const { root, states } = await fakeCgroups(t, '', 'cgroup.freeze');
  const script = `import { freezePods } from ${JSON.stringify(import.meta.resolve('./freeze-pods.ts'))};
    await freezePods(...${JSON.stringify([PLACE, UIDS, { cgroups: root }])});
    process.kill(process.pid, 'SIGKILL');`;
  assert.equal(spawnSync(process.execPath, ['--input-type=module', '--eval', script]).signal, 'SIGKILL');
  await eventually('the pods are thawed', async () => (await states()).join() === '0,0,untouched,untouched');
});

test('FREEZE-1 a freeze is renewed while it is held', { skip }, async (t) => {
  const { root, paths } = await fakeCgroups(t, '', 'cgroup.freeze');
  const [file = ''] = paths;
  await using _frozen = await freezePods(PLACE, UIDS, { cgroups: root });

  await utimes(file, 0, 0);
  await eventually('the file is touched', async () => (await stat(file)).mtimeMs > 0);
});

test('a freeze that the kubelet has ended is an error, and the other pods are thawed', {
  skip,
}, async (t) => {
  const { root, paths, states } = await fakeCgroups(t, '', 'cgroup.freeze');
  const frozen = await freezePods(PLACE, UIDS, { cgroups: root });
  await writeFile(paths[0] ?? '', '0');

  await assert.rejects(async () => frozen[Symbol.asyncDispose](), /pods on node-1 did not stay frozen/);
  assert.deepEqual(await states(), ['0', '0', 'untouched', 'untouched']);
  await frozen[Symbol.asyncDispose]();
});

test('a freeze is requested again while the cgroup has not settled', { skip }, async (t) => {
  const { root, paths } = await fakeCgroups(t, '', 'cgroup.freeze');
  const [file = ''] = paths;
  const events = join(dirname(file), 'cgroup.events');
  await writeFile(events, 'frozen 0\n');
  const freezing = freezePods(PLACE, UIDS, { cgroups: root });

  for (const request of ['first', 'second']) {
    await eventually(`the ${request} request`, async () => (await readFile(file, 'utf8')) === '1\n');
    await writeFile(file, '');
  }
  await writeFile(events, 'frozen 1\n');
  await using _frozen = await freezing;
});
