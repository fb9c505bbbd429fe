import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { onlyPrograms } from '../../testing/programs.ts';
import { POD_CAPABILITIES, runNode } from './capabilities.ts';

/**
 * Returns the capabilities that a node gets from a fake engine, which fails with `error` if the capability
 * `lacking` is requested.
 */
async function granted(t: TestContext, lacking: string, error: string): Promise<string[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-capabilities-'));
  const file = join(folder.path, 'words');
  const docker = `case "$*" in *"=${lacking} "*) echo '${error}' >&2; exit 125;; run*) echo "$*" > '${file}';; esac`;
  onlyPrograms(t, { docker });
  await runNode('node-1', ['image']);
  return (await readFile(file, 'utf8')).match(/(?<=--cap-add=)\w+/g) ?? [];
}

const NO_NAME = 'runc create failed: unable to apply caps: operation not permitted';

test('a node gets the capabilities that pods often add, and none that changes the clock or the kernel', async (t) => {
  const all = await granted(t, 'NONE', '');
  for (const name of ['IPC_LOCK', 'SYS_NICE', 'SYS_RESOURCE', 'BPF']) assert.ok(all.includes(name), name);
  for (const name of ['ALL', 'SYS_TIME', 'SYS_MODULE', 'SYS_BOOT']) assert.ok(!all.includes(name), name);
});

test('if the engine rejects a specific capability, the node starts without that capability', async (t) => {
  const error = 'invalid CapAdd: capability not supported by your kernel: "CAP_SYS_RESOURCE"';
  const newer = ['PERFMON', 'BPF', 'CHECKPOINT_RESTORE'];
  assert.deepEqual(await granted(t, 'SYS_RESOURCE', error), [...POD_CAPABILITIES, ...newer]);
});

test("if runc's error does not name a capability, a node starts with the common capabilities", async (t) => {
  assert.deepEqual(await granted(t, 'SYS_RESOURCE', NO_NAME), POD_CAPABILITIES);
});

test('if the engine rejects one of POD_CAPABILITIES, the node starts without any extra capabilities for pods', async (t) => {
  assert.deepEqual(await granted(t, 'IPC_LOCK', NO_NAME), []);
});

test('other errors from starting a node container are rethrown', async (t) => {
  await assert.rejects(granted(t, 'BPF', 'invalid CapAdd: unknown capability: "CAP_SYS_ADMIN"'), /SYS_ADMIN/);
});
