import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@kubelab/component-base';
import { endLeftovers, recordPids } from './leftovers.ts';
import { startTimeByPs, startTimeOf } from './start-time.ts';

for (const [how, startOf] of [
  ["this system's way", startTimeOf],
  ['ps, as on macOS', startTimeByPs],
] as const) {
  test(`with ${how}, a recorded process is killed, but an unrelated process that reuses its pid is not`, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'kubelab-leftovers-'));
    const sleeper = () => spawn('sleep', ['60'], { detached: true, stdio: 'ignore' });
    const [left, stranger] = [sleeper(), sleeper()];
    t.after(() => (left.kill(), stranger.kill(), rm(folder, { recursive: true })));
    const killed = once(left, 'exit');
    await recordPids(folder, [{ name: 'left', pid: left.pid }], 'pids', startOf);
    const records = JSON.parse(await readFile(join(folder, 'pids'), 'utf8')) as object[];
    assert.equal(records.length, 1);
    const reused = { name: 'earlier', pid: stranger.pid, startTicks: 'long ago' };
    await writeFile(join(folder, 'pids'), JSON.stringify([reused, ...records]));
    await endLeftovers(folder, undefined, 'pids', startOf);
    assert.deepEqual(await killed, [null, 'SIGKILL']);
    assert.equal(await startOf(must(left.pid)), undefined);
    assert.notEqual(await startOf(must(stranger.pid)), undefined);
  });
}
