/** Freezes a real process with each cgroup version that the machine has mounted. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { KubeletContext } from '../../packages/kubelet/src/context.ts';
import { FrozenPods } from '../../packages/kubelet/src/node/frozen-pods.ts';
import { freezePods } from '../../packages/lab/src/saves/freeze-pods.ts';
import { execute } from '../support/lab.ts';

const ROOT = '/sys/fs/cgroup';
const V2 = existsSync(join(ROOT, 'unified')) ? join(ROOT, 'unified') : ROOT;

/** Starts a pod whose process keeps printing. `xargs` starts programs with `vfork`. */
async function startPod(t: TestContext, mount: string, hierarchy: string) {
  const cgroup = `kubelab-test-${randomUUID()}`;
  const folder = join(mount, hierarchy, cgroup, 'kubepods/poda');
  mkdirSync(folder, { recursive: true });
  const script = 'echo $$ >"$0/cgroup.procs"; yes | busybox xargs -n 1 /bin/echo';
  const child = spawn('sh', ['-c', script, folder], { detached: true, stdio: ['ignore', 'pipe', 'ignore'] });
  t.after(async () => {
    process.kill(-Number(child.pid), 'SIGKILL');
    writeFileSync(join(folder, hierarchy ? 'freezer.state' : 'cgroup.freeze'), hierarchy ? 'THAWED' : '0');
    const words = [join(mount, hierarchy, cgroup), '-type', 'd', '-delete'];
    await eventually('the cgroup is removed', async () => (await execute('find', words)).code === 0);
  });
  const prints = () => once(child.stdout, 'data').then(() => true);
  await prints();

  const node = { manifests: '', ownManifests: [], hasContainers: true, cgroup, open: () => assert.fail() };
  const workers = { byUid: new Map() } as unknown as KubeletContext['workers'];
  return {
    prints,
    freeze: () => freezePods({ name: 'node-1', path: '', via: [], node }, ['a'], { cgroups: mount }),
    state: () => readFileSync(join(folder, hierarchy ? 'freezer.state' : 'cgroup.events'), 'utf8'),
    kubelet: new FrozenPods({ clock: realClock, log: silentLogger, workers, event() {} }, cgroup, mount),
  };
}

for (const [version, mount, hierarchy, probe] of [
  ['v1', ROOT, 'freezer', 'freezer'],
  ['v2', V2, '', 'cgroup.controllers'],
] as const) {
  const skip =
    (process.getuid?.() !== 0 && 'needs root') ||
    (!existsSync(join(mount, probe)) && `needs cgroup ${version}`) ||
    ((await execute('sh', ['-c', 'command -v busybox'])).code !== 0 && 'needs BusyBox');

  test(`each freeze is complete, and the pod runs after it, with cgroup ${version}`, { skip }, async (t) => {
    const pod = await startPod(t, mount, hierarchy);
    for (let count = 0; count < 50; count++) {
      {
        await using _frozen = await pod.freeze();
        assert.match(pod.state(), /^(FROZEN|frozen 1)$/m);
      }
      await pod.prints();
    }
  });

  test(`FREEZE-1 the kubelet ends only a freeze that is not renewed, with cgroup ${version}`, {
    skip,
  }, async (t) => {
    const pod = await startPod(t, mount, hierarchy);
    const frozen = await pod.freeze();
    for (let count = 0; count < 8; count++) await delay(1000).then(() => pod.kubelet.check());
    assert.match(pod.state(), /^(FROZEN|frozen 1)$/m);

    // These checks follow each other much faster than the renewals.
    while (/^(FROZEN|frozen 1)$/m.test(pod.state())) await pod.kubelet.check();
    await pod.prints();
    await assert.rejects(async () => frozen[Symbol.asyncDispose](), /did not stay frozen/);
  });
}
