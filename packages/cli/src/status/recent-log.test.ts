import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { OpenLab } from '@kubelab/lab';
import type { MemberDescription } from '@kubelab/lab/plan';
import { recentLog } from './recent-log.ts';

test('reads back to the requested time, however much was logged since, and across a rotation', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-recent-log-'));
  const path = join(folder.path, 'scheduler-1.log');
  const lab = { folder: { log: () => path } } as unknown as OpenLab;
  const member = { name: 'scheduler-1', kind: 'scheduler', runsAs: 'process' } as MemberDescription;
  const line = (atMs: number, msg: string) => `${JSON.stringify({ ts: new Date(atMs), msg })}\n`;
  const noise = (atMs: number) => line(atMs, 'noise').repeat(10_000);

  await writeFile(path, line(0, 'ancient') + noise(1000).repeat(5) + line(2000, 'wanted') + noise(3000));
  const log = await recentLog(lab, member, undefined, 2000);
  assert.ok(log.includes('wanted') && !log.includes('ancient'));

  await writeFile(`${path}.1`, line(2000, 'rotated'));
  await writeFile(path, noise(3000));
  assert.ok((await recentLog(lab, member, undefined, 2000)).includes('rotated'));
});
