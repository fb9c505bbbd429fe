import { pipeline } from 'node:stream/promises';
import { TIMER_MS_MAX } from '@kubelab/component-base';
import { type ExecResult, RuntimeError } from '../../core/runtime.ts';
import { killProcessTree } from '../processes.ts';
import { sinkOf } from '../sinks.ts';
import { demuxer } from './demux.ts';
import { call, type Engine } from './engine.ts';

/** The output of a probe or hook is truncated to this size. */
const EXEC_OUTPUT_BYTES_MAX = 10 * 1024;
/** The start of the output that Docker sends for a command that could not start. */
export const START_FAILURE = 'OCI runtime exec failed';

/** Runs a command to completion. On a timeout, it is killed together with its descendants. */
export async function execSync(
  engine: Engine,
  id: string,
  command: readonly string[],
  timeoutMs: number,
): Promise<ExecResult> {
  const exec = await call(
    engine.getContainer(id).exec({ Cmd: [...command], AttachStdout: true, AttachStderr: true }),
  );
  const connection = await call(exec.start({ hijack: true, stdin: false }));
  let output = '';
  const keep = sinkOf((chunk) => {
    if (output.length < EXEC_OUTPUT_BYTES_MAX) output += chunk.toString('utf8');
  });
  const timeout = AbortSignal.timeout(Math.min(timeoutMs, TIMER_MS_MAX));
  await pipeline(connection, demuxer(keep, keep), { signal: timeout }).catch((error: unknown) => {
    if (!timeout.aborted) throw error;
  });
  if (timeout.aborted) {
    // Kill the process by its PID, because Docker has no API to kill an exec process, and closing the
    // connection leaves it running.
    const { Pid, Running } = (await call(exec.inspect())) as { Pid?: number; Running: boolean };
    if (Running && Pid !== undefined && Pid > 0) await killProcessTree(id, Pid);
    return { exitCode: -1, output, timedOut: true };
  }
  const { ExitCode } = await call(exec.inspect());
  // Docker reports a command that could not start as if it had run and failed. CRI runtimes return an error.
  if (ExitCode !== 0 && output.startsWith(START_FAILURE)) throw new RuntimeError('refused', output.trim());
  return { exitCode: ExitCode ?? 0, output, timedOut: false };
}
