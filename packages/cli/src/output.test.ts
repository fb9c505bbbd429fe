import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '@kubelab/lab/processes';

/**
 * Runs `lines` as a Node.js script whose output is piped into `after`. Returns the output lines, followed by
 * the exit code.
 */
async function piped(lines: string, after: string): Promise<string[]> {
  const script = `const output = await import(${JSON.stringify(import.meta.resolve('./output.ts'))});
    output.outliveReaders(); ${lines}; await output.flushOutput(); process.exit(0);`;
  const shell = `exec 3>&1; { "$0" --input-type=module -e "$1" 2>&1; echo "exit $?" >&3; } ${after}`;
  return (await run(['sh', '-c', shell, process.execPath, script], undefined, 60_000))
    .trim()
    .split(/\s*\n\s*/);
}

test('a slow reader receives all output, even if it exceeds the pipe buffer', async () => {
  const lines = await piped(`process.stdout.write('x'.repeat(1_000_000))`, '| { sleep 1; wc -c; }');
  assert.deepEqual(lines.toSorted(), ['1000000', 'exit 0']);
});

test('a command runs to completion even if the process that reads its stdout and stderr exits', async () => {
  const write = `for (const stream of [process.stdout, process.stderr]) stream.write('line\\n'.repeat(100_000))`;
  assert.deepEqual(await piped(write, '| head -n 1'), ['line', 'exit 0']);
});

test('a command with endless output exits cleanly when its pipe is closed, as with "| head -n 1"', async () => {
  const write = `output.endWithReader(); await new Promise(() => setInterval(() => process.stdout.write('line\\n'), 10))`;
  assert.deepEqual(await piped(write, '| head -n 1'), ['line', 'exit 0']);
});
