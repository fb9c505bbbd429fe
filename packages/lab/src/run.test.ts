import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';

test('Ctrl+C does not reach child processes while shieldChildren is active', async () => {
  // The child program sends SIGINT to its parent's whole process group, as a terminal does on Ctrl+C.
  const script = `
    import { shieldChildren, tryRun } from ${JSON.stringify(import.meta.resolve('./run.ts'))};
    process.on('SIGINT', () => undefined);
    const interrupted = () => tryRun(['sh', '-c', 'kill -s INT -- -$PPID; printf done']);
    const shield = shieldChildren();
    const during = await interrupted();
    shield[Symbol.dispose]();
    process.stdout.write(JSON.stringify([during, await interrupted()]));`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], { detached: true });
  assert.equal(await text(child.stdout), '["done",null]');
});
