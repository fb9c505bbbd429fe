import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

// The sandbox hides everything in /tmp except its working directory, which in this test is not the checkout.
const skip =
  (spawnSync('unshare', ['--user', 'true']).status !== 0 && 'this machine has no user namespaces') ||
  (import.meta.dirname.startsWith('/tmp/') && 'needs a checkout outside /tmp');

const SOURCE = `export const IS_ON = true;
export const isAdult = (age: number) => age >= 18;
export const total = (a: number, b: number) => a + b;
export const flaky = (a: number) => a * 2;
export const unused = (a: number) => a - 2;
export function spin(): void {
  while (false);
}
`;

const TESTS = `import assert from 'node:assert/strict';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { test } from 'node:test';
import { flaky, IS_ON, isAdult, spin, total } from './a.ts';

test('constant', () => assert.ok(IS_ON));
test('adds', () => assert.equal(total(3, 2), 5));
test('asserts nothing', () => void isAdult(18));
test('ends', () => spin());
test('always fails', () => assert.fail(String(flaky(3))));
test('fails once', () => {
  if (flaky(3) === 6 || existsSync('/tmp/failed')) return;
  writeFileSync('/tmp/failed', '');
  assert.fail();
});
test('is isolated', () => {
  assert.throws(() => writeFileSync('packages/a/src/a.ts', ''), /EROFS/);
  assert.deepEqual([Object.keys(networkInterfaces()), readdirSync('/run'), process.ppid], [['lo'], ['dev', 'mount'], 1]);
  assert.deepEqual(readdirSync('/dev'), ['fd', 'full', 'null', 'random', 'shm', 'urandom', 'zero']);
});
`;

test('the command prints the survivors, ignores flaky failures, and continues with saved results', {
  skip,
}, async () => {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'kubelab-mutation-'));
  const write = async (path: string, text: string) => {
    await mkdir(dirname(join(scratch.path, path)), { recursive: true });
    await writeFile(join(scratch.path, path), text);
  };
  const mutate = async () => {
    const args = [join(import.meta.dirname, 'main.ts'), 'packages/a'];
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    return (await promisify(execFile)(process.execPath, args, { cwd: scratch.path, env })).stdout
      .trim()
      .split('\n');
  };
  await write('package.json', '{"type": "module"}');
  await write('packages/a/src/a.ts', SOURCE);
  await write('packages/a/src/a.test.ts', TESTS);

  const first = await mutate();
  assert.deepEqual(
    first.map((line) => line.replace(/ {2}.*«(.*)».*/, ' $1')),
    [
      'packages/a: testing 6 of 6 mutants',
      'fails without a mutant, left out: packages/a/src/a.test.ts > always fails',
      'survived: packages/a/src/a.ts:2 >= → >',
      'survived: packages/a/src/a.ts:4 * → /',
      'not reached: packages/a/src/a.ts:5 - → +',
      'packages/a: 2 caught, 1 timed out, 0 harmless, 2 survived, 0 over budget, 1 not reached',
      'packages/a: caught 3 of 6 (50.0 %); without harmless mutants, 3 of 6 (50.0 %)',
    ],
  );
  assert.equal(await readFile(join(scratch.path, 'packages/a/src/a.ts'), 'utf8'), SOURCE);

  await write(
    'packages/a/src/b.test.ts',
    TESTS.replace(/test\([^]*/, "test('18', () => assert.ok(isAdult(18)));"),
  );
  await write(
    'scripts/mutation/harmless.yaml',
    `packages/a/src/a.ts:\n  ${first[4]?.split('  ')[1]?.replace(/.*/, "'$&'")}: unused`,
  );
  assert.equal(
    (await mutate()).at(-1),
    'packages/a: caught 4 of 6 (66.7 %); without harmless mutants, 4 of 5 (80.0 %)',
  );
});
