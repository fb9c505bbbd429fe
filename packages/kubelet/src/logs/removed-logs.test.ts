import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import type { Runtime } from '../core/runtime.ts';
import { keepingLogs, type RemovedLogsOptions } from './removed-logs.ts';

test("the oldest pods' logs are deleted when space runs out, including logs from before a kubelet restart", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'removed-logs-'));
  t.after(() => rm(folder, { recursive: true }));
  // An empty PATH ensures that deleting logs runs no external program. Running a program for each pod with
  // retained logs would make deletions progressively slower.
  t.mock.property(process, 'env', { ...process.env, PATH: '' });
  const containerStatus = (id: string) => {
    const pod = { namespace: 'ns', name: id, uid: id };
    return Promise.resolve({ id, pod, name: 'main', attempt: 0, state: 'exited', startedAtMs: 1 });
  };
  const logs: Runtime['logs'] = (_id, _options, { stdout }) =>
    new Promise(
      (resolve) => void stdout.write(`2026-01-01T00:00:00Z ${'x'.repeat(220_000)}\n`, () => resolve()),
    );
  const start = () =>
    keepingLogs({
      flags: { 'pod-logs-dir': join(folder, 'pods'), 'removed-pod-logs-max': '1Mi' },
      runtime: { containerStatus, logs, removeContainer: () => Promise.resolve() },
      clock: realClock,
      log: silentLogger,
      workers: { pods: () => [] },
    } as unknown as RemovedLogsOptions);
  const keptAfter = async (runtime: Runtime, ids: string) => {
    for (const id of ids) await runtime.removeContainer(id);
    return (await readdir(join(folder, 'removed-pods'))).map((name) => name.at(-1)).join('');
  };
  assert.equal(await keptAfter(start(), 'abcde'), 'bcde');
  assert.equal(await keptAfter(start(), 'wxyz'), 'wxyz');
});

test("the keepingLogs wrapper reflects later changes to the runtime's properties, such as its scheme", () => {
  const runtime = { scheme: 'containerd' };
  const flags = { 'pod-logs-dir': '/none/pods', 'removed-pod-logs-max': '1Mi' };
  const wrapped = keepingLogs({ flags, runtime } as unknown as RemovedLogsOptions);
  runtime.scheme = 'cri-o';
  assert.equal(wrapped.scheme, 'cri-o');
});
