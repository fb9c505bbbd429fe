/** Repeats an operation once for each of its file system calls, with a fault at that call. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '../errors.ts';
import { type DiskFault, injectDiskFault, isWrite } from './disk-faults.ts';

export interface DiskOutcome {
  readonly ended: 'done' | 'failed' | 'killed';
  /** The message of the function's error, or the output of the process. */
  readonly output: string;
  readonly calls: readonly string[];
}

/** A function, or the arguments of a Node.js process. Only a process can be killed. */
type Operation = (() => unknown) | { readonly args: readonly string[]; readonly env?: NodeJS.ProcessEnv };

export interface DiskScenario extends Omit<DiskFault, 'call'> {
  /** Recreates the state before the operation. */
  readonly prepare: () => unknown;
  readonly run: Operation;
  readonly check: (outcome: DiskOutcome, call: string | undefined) => unknown;
  /** Matches the calls to leave out. */
  readonly except?: RegExp | undefined;
}

const PROCESS_MS = 300_000;

/**
 * Runs the scenario without a fault to list its calls, and then once for each call. Throws all failed checks
 * together, or returns a summary. `KUBELAB_TEST_CALLS` is a regular expression that selects calls.
 * If it is set, each result is also printed at once.
 */
export async function eachDiskFault({
  prepare,
  run,
  check,
  except,
  ...fault
}: DiskScenario): Promise<string> {
  await prepare();
  const clean = await runWithDiskFault(run, fault);
  assert.equal(clean.ended, 'done', clean.output);
  await check(clean, undefined);
  const all = clean.calls.filter((call) => fault.effect !== 'kill' || isWrite(call));
  assert.notEqual(all.length, 0, `no calls in ${fault.root}, which must be a real path`);
  const wanted = new RegExp(process.env.KUBELAB_TEST_CALLS ?? '');
  const calls = all.filter((call) => wanted.test(call) && except?.test(call) !== true);
  const problems: string[] = [];
  // A call may depend on timing, such as that of a polling loop.
  const missed: string[] = [];
  for (const call of calls) {
    await prepare();
    const outcome = await runWithDiskFault(run, { ...fault, call });
    const isReached = outcome.calls.includes(call);
    if (!isReached) missed.push(call);
    try {
      await check(outcome, isReached ? call : undefined);
      print(`passed: ${call} (${outcome.ended})`);
    } catch (error) {
      problems.push(`${call} (${outcome.ended}): ${errorMessage(error)}\n${outcome.output}`);
      print(`FAILED: ${problems.at(-1)}`);
    }
  }
  const summary = `${calls.length - missed.length} of ${all.length} calls; not reached again: ${missed.join(', ') || 'none'}`;
  assert.ok(problems.length === 0 && missed.length <= all.length / 4, [summary, ...problems].join('\n\n'));
  return summary;
}

function print(line: string): void {
  if (process.env.KUBELAB_TEST_CALLS !== undefined) process.stderr.write(`${line}\n`);
}

export async function runWithDiskFault(run: Operation, fault: DiskFault): Promise<DiskOutcome> {
  if (typeof run === 'function') {
    assert.notEqual(fault.effect, 'kill', 'only a process can be killed');
    const calls: string[] = [];
    using _fault = injectDiskFault(fault, (call) => calls.push(call));
    try {
      await run();
      return { ended: 'done', output: '', calls };
    } catch (error) {
      return { ended: 'failed', output: errorMessage(error), calls };
    }
  }
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'kubelab-calls-'));
  const log = join(scratch.path, 'calls');
  await writeFile(log, '');
  const env = { ...(run.env ?? process.env), KUBELAB_TEST_DISK_FAULT: JSON.stringify({ ...fault, log }) };
  const args = ['--no-warnings', '--import', import.meta.resolve('./disk-faults.ts'), ...run.args];
  const result = await new Promise<Omit<DiskOutcome, 'calls'>>((resolve) => {
    execFile(process.execPath, args, { env, timeout: PROCESS_MS }, (error, stdout, stderr) => {
      const failure = error?.signal === 'SIGKILL' ? 'killed' : 'failed';
      resolve({ ended: error === null ? 'done' : failure, output: stdout + stderr });
    });
  });
  return { ...result, calls: (await readFile(log, 'utf8')).split('\n').filter(Boolean) };
}
