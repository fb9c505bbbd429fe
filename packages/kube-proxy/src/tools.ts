import { spawn } from 'node:child_process';
import { harmless } from '@kubelab/component-base/errors';

/** Runs a program to completion and returns its output. */
export function runTool(
  tool: string,
  args: readonly string[],
  input = '',
  { failsOnStderr = false } = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(tool, args, { stdio: ['pipe', 'pipe', 'pipe'] });
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    child.once('error', (error) => reject(new Error(`${tool}: ${error.message}`)));
    child.once('close', (code, signal) =>
      code === 0 && !(failsOnStderr && stderr !== '')
        ? resolve(stdout)
        : reject(
            new Error(
              `${tool}: ${stderr.trim() || (signal === null ? `exit ${code}` : `killed by ${signal}`)}`,
            ),
          ),
    );
    child.stdin.on('error', harmless('the exit code reports the failure'));
    child.stdin.end(input);
  });
}

export function succeeds(tool: string, args: readonly string[], input = ''): Promise<boolean> {
  return runTool(tool, args, input).then(
    () => true,
    () => {
      // The failure is the answer that the caller asked for.
      return false;
    },
  );
}
