import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, type TestContext, test } from 'node:test';
import { type ProcessOptions, runProcess } from './run-process.ts';
import { Summary } from './summary.ts';

async function runFile(t: TestContext, source: string | string[], options: Partial<ProcessOptions> = {}) {
  // This variable makes Node refuse to run test files from within a test. Node also needs it to report this
  // file's own results, so it cannot be unset before the first test.
  delete process.env['NODE_TEST_CONTEXT'];

  const folder = mkdtempSync(join(tmpdir(), 'kubelab-runner-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const files = [source].flat().map((code, index) => {
    const file = join(folder, `${index}.test.ts`);
    writeFileSync(file, `import { test } from 'node:test';\n${code}`);
    return file;
  });
  const summary = new Summary({});
  const output = await text(runProcess(files, summary, { limitMs: 60_000, isBatch: true, ...options }));
  return { output, hasPassed: summary.hasPassed, lines: summary.lines().join('\n') };
}

describe('a test process that does not exit', { concurrency: true }, () => {
  test('a test process that hangs is stopped at its time limit, and the summary names the test that was running', async (t) => {
    const source = `test('waits', () => new Promise((resolve) => setTimeout(resolve, 50_000)));`;
    const { hasPassed, lines } = await runFile(t, source, { limitMs: 6000 });
    assert.equal(hasPassed, false);
    assert.match(lines, /stopped after 6 s \(running: waits\)/);
  });

  test('if a failing test leaves a timer open, the runner reports both the failure and the open handle', async (t) => {
    const source = `test('leaks', () => { setTimeout(() => {}, 50_000); throw new Error('the cause'); });`;
    const { output, lines } = await runFile(t, source);
    assert.match(lines, /leaks: the cause/);
    assert.match(output, /still open after the last test: .*Timeout/);
  });

  test('the results of a test process are reported even if it hangs in an exit handler', async (t) => {
    const block = `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10_000)`;
    const source = `test('passes', () => {}); process.on('exit', () => { ${block}; process.exitCode = 1; });`;
    assert.match((await runFile(t, source)).lines, /1 passed, 0 failed/);
  });
});

test('a test process fails if a process that it started has reported an internal error', async (t) => {
  const module = JSON.stringify(import.meta.resolve('../../packages/component-base/src/internal-errors.ts'));
  const child = `(await import(${module})).contain({ error() {} }, 'a request', () => null.field);`;
  const source = `import { execFileSync } from 'node:child_process';
    test('passes', () => execFileSync(process.execPath, ['--input-type=module', '-e', ${JSON.stringify(child)}]));`;
  const { hasPassed, output } = await runFile(t, source);
  assert.equal(hasPassed, false);
  assert.match(output, /reported internal errors:[^]*TypeError/);
});

test("the summary shows why a suite's hook failed", async (t) => {
  const source = `test.suite('a lab', () => { test.after(() => { throw new Error('the cause'); }); test('passes'); });`;
  assert.match((await runFile(t, source)).lines, /a lab: failed running after hook: the cause/);
});

test('a file fails if it uses too much CPU time, also while loading or in a child, but not if it waits', async (t) => {
  const work = 'for (const start = process.cpuUsage(); process.cpuUsage(start).user < 500_000; );';
  const inChild = `process.getBuiltinModule('child_process').execFileSync(process.execPath, ['-e', '${work}'])`;
  const sources = [
    `test('works', () => { ${work} });`,
    `${work} test('has worked', () => {});`,
    `test('waits', () => new Promise((resolve) => setTimeout(resolve, 600)));`,
    ...(process.platform === 'linux' ? [`test('lets a child work', () => ${inChild});`] : []),
  ];

  const { lines } = await runFile(t, sources, { env: { KUBELAB_TEST_CPU_SECONDS: '0.45' } });
  const failed = [...lines.matchAll(/(\d)\.test\.ts: failed .*s of CPU time/g)].map(([, index]) => index);
  assert.deepEqual(failed, process.platform === 'linux' ? ['0', '1', '3'] : ['0', '1']);
});

test('a failing hook or import fails its own file, and the rest of the batch still runs', async (t) => {
  const { lines } = await runFile(t, [
    `test.before(() => { throw new Error('in a hook'); }); test('does not run', () => {});`,
    `throw new Error('while loading');`,
    `await new Promise((resolve) => setTimeout(resolve)); test('passes', () => {});`,
  ]);
  assert.match(lines, /^failed .*0\.test\.ts: .*hook/m);
  assert.match(lines, /^failed .*1\.test\.ts: while loading/m);
  assert.match(lines, /^1 passed/m);
});
