import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { freePort } from './ports.ts';

test('no port is handed out twice, even across processes', async () => {
  const ports: number[] = [];
  for (let i = 0; i < 1000; i++) ports.push(await freePort());
  const program = `import { freePort } from ${JSON.stringify(import.meta.resolve('./ports.ts'))};
    for (let i = 0; i < 500; i++) console.log(String(await freePort()));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program]);
  ports.push(...stdout.trim().split('\n').map(Number));
  assert.equal(new Set(ports).size, 1500);
});
