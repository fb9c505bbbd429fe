import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Tasks } from './tasks.ts';

const skip = process.platform !== 'linux' && 'needs the named pipes of Linux';

/**
 * Runs an exec against a stand-in for containerd, whose script gets the stdin pipe as $0. Returns what it
 * printed.
 */
async function execWith(t: TestContext, script: string, input: string) {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-tasks-'));
  t.after(() => rm(folder, { recursive: true }));
  let pipe = '';
  let printed = '';
  const unary = async (_: unknown, rpc: string, request: { stdin: string }) => {
    if (rpc === 'Exec') pipe = request.stdin;
    if (rpc === 'Wait')
      printed = (await promisify(execFile)('sh', ['-c', script, pipe], { timeout: 20_000 })).stdout;
    return { exitStatus: 0 };
  };
  const io = {
    stdin: new PassThrough().end(input),
    stdout: undefined,
    stderr: undefined,
    signal: t.signal,
    onResize() {},
  };
  await new Tasks({ unary } as never).exec('c', { args: [], cwd: '/', user: { uid: 0, gid: 0 } }, io, folder);
  assert.deepEqual(await readdir(folder), []);
  return printed;
}

test('a command gets its input and EOF even if containerd opens the pipe late', { skip }, async (t) => {
  for (const input of ['typed', ''])
    assert.equal(await execWith(t, 'sleep 0.1; exec cat "$0"', input), input);
});

test('exec finishes if the command exits before containerd opens the pipe', { skip }, async (t) => {
  assert.equal(await execWith(t, 'printf done', 'typed'), 'done');
});
