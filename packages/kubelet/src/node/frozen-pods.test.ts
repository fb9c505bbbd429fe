import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, readFile, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import type { KubeletContext } from '../context.ts';
import { FrozenPods } from './frozen-pods.ts';

const UIDS = ['left', 'renewed'];

for (const [version, hierarchy, flag, control, thawed] of [
  ['v1', 'freezer', 'freezer.self_freezing', 'freezer.state', 'THAWED'],
  ['v2', '', 'cgroup.freeze', 'cgroup.freeze', '0'],
] as const)
  test(`a pod is thawed once nothing renews its freeze, with cgroup ${version}`, async () => {
    await using mount = await mkdtempDisposable(join(tmpdir(), 'kubelab-cgroups-'));
    const folderOf = (uid: string) => join(mount.path, hierarchy, 'node/kubepods/burstable', `pod${uid}`);
    const states = () => Promise.all(UIDS.map((uid) => readFile(join(folderOf(uid), control), 'utf8')));
    for (const uid of UIDS) {
      await mkdir(folderOf(uid), { recursive: true });
      for (const file of [flag, control]) await writeFile(join(folderOf(uid), file), '1');
    }

    const events: string[] = [];
    const byUid = new Map(UIDS.map((uid) => [uid, { pod: { metadata: { uid } } }]));
    const options: ConstructorParameters<typeof FrozenPods>[0] = {
      clock: new FakeClock(),
      log: silentLogger,
      workers: { byUid } as unknown as KubeletContext['workers'],
      event: (pod, _type, reason) => events.push(`${pod.metadata.uid} ${reason}`),
    };
    const pods = new FrozenPods(options, '/node', mount.path);
    let seconds = 0;
    const check = async (times: number) => {
      for (let count = 0; count < times; count++) {
        await utimes(join(folderOf('renewed'), control), 0, ++seconds);
        await pods.check();
      }
    };

    await check(1);
    assert.deepEqual(events, [], 'a brief freeze causes no event');
    await check(3);
    assert.deepEqual(await states(), ['1', '1']);
    await check(1);
    assert.deepEqual(await states(), [thawed, '1']);
    assert.deepEqual(events, ['left Frozen', 'renewed Frozen', 'left Thawed']);
  });
