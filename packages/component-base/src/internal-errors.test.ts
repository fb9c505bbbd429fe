import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { AssertionError } from './assert.ts';
import { internalErrorCount, logFailure } from './internal-errors.ts';
import { silentLogger } from './log.ts';
import { takeInternalErrors } from './testing/internal-errors.ts';

/**
 * Runs a component that executes `code` in a timer, and prints its count of internal errors in a later one.
 */
function run(code: string, survivesErrors: boolean): string {
  const from = (file: string) => JSON.stringify(import.meta.resolve(file));
  const program = `
    import { assert, assertShared } from ${from('./assert.ts')};
    import { runComponent } from ${from('./component.ts')};
    import { contain, internalErrorCount } from ${from('./internal-errors.ts')};
    const start = async ({ log }) => {
      setTimeout(() => { ${code} }, 1);
      setTimeout(() => console.log(String(internalErrorCount())), 20);
    };
    await runComponent({ name: 'x', summary: '', flags: {}, survivesErrors: ${survivesErrors}, start }, []);`;
  const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
  return `exit ${status} ${stdout.toString()}`.trim();
}

test('an uncaught error is counted instead of crashing a component that survives errors', () => {
  const code = `Promise.reject(new Error('TIMER-1')); assert(false, 'TIMER-1');`;
  assert.equal(run(code, true), 'exit 0 2');
  assert.equal(takeInternalErrors(/TIMER-1/).length, 2);
  assert.equal(run(code, false), 'exit 1');
});

test('a failed assertion about shared state exits the process, even inside contain()', () => {
  assert.equal(run(`contain(log, 'a request', () => assertShared(false, 'QUEUE-1'));`, true), 'exit 1');
});

test('only bugs count as internal errors', () => {
  const before = internalErrorCount();
  const ordinary = [new Error('refused'), new TypeError('fetch failed', { cause: new Error('refused') })];
  for (const error of [...ordinary, new AssertionError('BUG-1'), new TypeError('BUG-1')])
    logFailure(silentLogger, 'failed to work', error);
  assert.equal(internalErrorCount() - before, 2);
  assert.equal(takeInternalErrors(/BUG-1/).length, 2);
});
