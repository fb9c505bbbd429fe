import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { run } from './run.ts';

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

test("programs print their messages in English, and keep the user's character set", async (t) => {
  t.mock.property(process, 'env', { PATH: process.env.PATH, LC_ALL: 'de_DE.UTF-8', LC_MESSAGES: 'fr_FR' });
  assert.equal(await run(['sh', '-c', 'echo "$LC_ALL,$LC_MESSAGES,$LC_CTYPE"']), ',C,de_DE.UTF-8\n');
});
