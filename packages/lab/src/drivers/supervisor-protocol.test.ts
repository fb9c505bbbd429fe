import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { listen } from '@kubelab/component-base';
import { askSupervisor } from './supervisor-protocol.ts';

test('a supervisor that exits in the middle of its reply counts as stopped', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-'));
  t.after(() => rm(folder, { recursive: true }));
  const path = join(folder, 'socket');
  const whole = { ok: true, pid: 1, processes: [] };
  let reply = JSON.stringify(whole);
  const server = createServer((connection) => connection.once('data', () => connection.end(reply)));
  await listen(server, { path });
  t.after(() => server.close());

  assert.deepEqual(await askSupervisor(path, { op: 'shutdown' }), whole);
  while (reply !== '') {
    reply = reply.slice(0, -1);
    assert.equal(await askSupervisor(path, { op: 'shutdown' }), undefined, reply);
  }
});
