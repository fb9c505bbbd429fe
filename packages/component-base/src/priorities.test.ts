import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { getPriority } from 'node:os';
import { test } from 'node:test';

/**
 * Calls the functions named in `acts` in a child process, and returns the priority of each of its threads.
 */
function prioritiesAfter(...acts: string[]): (readonly [name: string, priority: number])[] {
  const program = `
    import { readdirSync, readFileSync } from 'node:fs';
    import { getPriority } from 'node:os';
    import { ${acts.join(', ')} } from ${JSON.stringify(new URL('priorities.ts', import.meta.url).href)};
    ${acts.map((act) => `${act}();`).join(' ')}
    const nameOf = (thread) => readFileSync('/proc/self/task/' + thread + '/comm', 'utf8').trim();
    const threads = readdirSync('/proc/self/task');
    console.log(JSON.stringify(threads.map((thread) => [nameOf(thread), getPriority(Number(thread))])));
  `;
  return JSON.parse(
    execFileSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' }),
  );
}

const skip = process.platform !== 'linux' && 'needs Linux';

test("quietWorkers sets nice 19 on V8's worker threads, and leaves other threads unchanged", { skip }, () => {
  const threads = prioritiesAfter('quietWorkers');
  assert.ok(threads.some(([name]) => name === 'node-V8Worker'));
  for (const [name, priority] of threads)
    assert.equal(priority, name === 'node-V8Worker' ? 19 : getPriority(), name);
});

test('stepBack lowers the CPU priority of all threads to nice 10', { skip }, () => {
  for (const [name, priority] of prioritiesAfter('stepBack')) assert.equal(priority, 10, name);
});

test("stepBack leaves V8's worker threads at nice 19 if quietWorkers was called first", { skip }, () => {
  for (const [name, priority] of prioritiesAfter('quietWorkers', 'stepBack'))
    assert.equal(priority, name === 'node-V8Worker' ? 19 : 10, name);
});
