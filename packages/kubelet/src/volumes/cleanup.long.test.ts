import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { eachDiskFault } from '@kubelab/component-base/testing';
import { cleanupScenario } from './testing/cleanup-scenario.ts';

const hasLoops = process.getuid?.() === 0 && existsSync('/dev/loop-control');
const skip = !hasLoops && 'this machine gives no loop devices';

test('MOUNT-1 mounted data survives the cleanup, whichever file system call fails', { skip }, async (t) => {
  t.diagnostic(await eachDiskFault(cleanupScenario(t, true)));
});

test('a kubelet that is killed at any write of the cleanup finishes it after a restart', async (t) => {
  const scenario = cleanupScenario(t, hasLoops);
  const args = [join(import.meta.dirname, 'testing/tear-down.ts'), scenario.root];
  t.diagnostic(await eachDiskFault({ ...scenario, effect: 'kill', run: { args } }));
});
