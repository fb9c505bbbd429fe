import { spawn } from 'node:child_process';

export class ToolError extends Error {
  override readonly name = 'ToolError';
  /** Whether the tool is not installed. */
  readonly isMissing: boolean;

  constructor(message: string, isMissing = false) {
    super(message);
    this.isMissing = isMissing;
  }
}

/** Runs a program to its end and returns its output. */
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
    child.once('error', (error: NodeJS.ErrnoException) =>
      reject(new ToolError(`${tool}: ${error.message}`, error.code === 'ENOENT')),
    );
    child.once('close', (code) =>
      code === 0 && !(failsOnStderr && stderr !== '')
        ? resolve(stdout)
        : reject(new ToolError(`${tool}: ${stderr.trim() || `exit ${code}`}`)),
    );
    child.stdin.on('error', () => undefined);
    child.stdin.end(input);
  });
}

export function succeeds(tool: string, args: readonly string[], input = ''): Promise<boolean> {
  return runTool(tool, args, input).then(
    () => true,
    () => false,
  );
}
