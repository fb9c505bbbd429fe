import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { pauseElf } from './pause-elf.ts';

const OWN = { x64: 'amd64', arm64: 'arm64' }[process.arch as string];
const EMULATORS: Readonly<Record<string, string>> = {
  amd64: '/usr/bin/qemu-x86_64-static',
  arm64: '/usr/bin/qemu-aarch64-static',
};

for (const [arch, emulator] of Object.entries(EMULATORS)) {
  const isOwn = arch === OWN;
  const skip =
    process.platform !== 'linux'
      ? 'the program is one for Linux'
      : isOwn || existsSync(emulator)
        ? false
        : `${emulator} is not installed`;

  test(`the pause program runs on ${arch} until it is signalled to exit`, { skip }, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'pause-'));
    t.after(() => rm(folder, { recursive: true }));
    const path = join(folder, 'pause');
    await writeFile(path, pauseElf(arch) ?? assert.fail('there is a program'), { mode: 0o755 });
    const child = isOwn ? spawn(path) : spawn(emulator, [path]);
    const ended = new Promise<unknown>((resolve) => {
      child.once('error', resolve);
      child.once('exit', (code, signal) => resolve(signal ?? code));
    });
    const first = await Promise.race([ended, realClock.sleep(500).then(() => 'runs')]);
    assert.equal(first, 'runs');
    child.kill('SIGTERM');
    assert.equal(await ended, 0);
  });
}
