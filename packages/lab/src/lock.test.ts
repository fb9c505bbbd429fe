import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable, readFile, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { isTurnTaken, takeLock, takeTurn } from './lock.ts';

test('RESET-3 a suspended process keeps its lock until it is killed', async (t) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-lock-'));
  const path = join(folder.path, '.lock');
  const script = `const { takeTurn } = await import(${JSON.stringify(import.meta.resolve('./lock.ts'))});
    await takeTurn(${JSON.stringify(folder.path)});
    console.log();`;
  const holder = spawn(process.execPath, ['--input-type=module', '-e', script]);
  t.after(() => holder.kill('SIGKILL'));
  await once(holder.stdout, 'data');
  holder.kill('SIGSTOP');
  await utimes(path, 0, 0);

  const taking = takeLock(path, { expiresMs: 10, checksHolder: true });
  assert.equal(await Promise.race([taking, delay(500, 'waits')]), 'waits');
  assert.equal(await isTurnTaken(folder.path), true);

  holder.kill('SIGKILL');
  await using _lock = await taking;
});

test('a lock is free if another process now has the pid of its holder', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-lock-'));
  const path = join(folder.path, '.lock');
  const first = await takeTurn(folder.path);
  const fields = (await readFile(path, 'utf8')).split(' ');
  await first[Symbol.asyncDispose]();
  await writeFile(path, fields.with(3, 'earlier').join(' '));

  await using _second = await takeTurn(folder.path, () => assert.fail('it waits for another process'));
});
