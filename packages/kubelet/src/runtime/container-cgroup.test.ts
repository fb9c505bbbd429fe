import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { killAsGroup, writeMemoryFiles } from './container-cgroup.ts';

test("on cgroup v2, the OOM group and memory controls are set in the container's cgroup, and no other", async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'oom-group-'));
  const at = (path: string) => join(root.path, path);
  const write = (path: string, text: string) => {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), text);
  };
  const file = 'sys/fs/cgroup/kubepods/c0ffee/memory.oom.group';
  write('proc/self/mountinfo', '30 20 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n');
  write('proc/7/cgroup', '0::/kubepods/c0ffee\n');
  write(file, '0');
  const after = async (id: string, pid: number) => {
    await killAsGroup({ containerPid: async () => pid }, id, root.path);
    return readFileSync(at(file), 'utf8');
  };
  assert.deepEqual(
    [await after('c0ffee', 0), await after('c0ffee', 8), await after('other', 7)],
    ['0', '0', '0'],
  );
  assert.equal(await after('c0ffee', 7), '1');

  const high = join(dirname(file), 'memory.high');
  write(high, 'max');
  await writeMemoryFiles({ containerPid: async () => 7 }, 'c0ffee', { 'memory.high': '4096' }, root.path);
  assert.equal(readFileSync(at(high), 'utf8'), '4096');

  const kill = join(dirname(file), 'cgroup.kill');
  write(kill, '');
  for (const count of [0, 1]) {
    write(join(dirname(file), 'memory.events'), `oom 1\noom_kill ${count}\noom_group_kill 0\n`);
    await after('c0ffee', 7);
    assert.equal(readFileSync(at(kill), 'utf8'), count === 0 ? '' : '1', `after ${count} earlier OOM kills`);
  }

  rmSync(at(file));
  await assert.rejects(after('c0ffee', 7), /ENOENT.*memory\.oom\.group/, 'the file is not created');
});
