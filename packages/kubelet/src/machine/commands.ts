import { spawn } from 'node:child_process';
import { harmless } from '@kubelab/component-base/errors';

const OUTPUT_BYTES_MAX = 4 * 1024 * 1024;

/** Runs a program and returns its output. If it fails, throws with the end of its error output. */
export function runCommand(program: string, args: readonly string[], input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'pipe'] });
    let output = '';
    let errors = '';
    child.stdout.on('data', (chunk: Buffer) => {
      if (output.length < OUTPUT_BYTES_MAX) output += chunk.toString('utf8');
    });
    child.stderr.on('data', (chunk: Buffer) => {
      errors = (errors + chunk.toString('utf8')).slice(-2000);
    });
    child.once('error', reject);
    child.stdin.on('error', harmless('the exit code reports the failure'));
    child.once('close', (code) => {
      if (code === 0) resolve(output);
      else reject(new Error(`${program} ${args.join(' ')}: ${errors.trim() || `exit code ${code}`}`));
    });
    child.stdin.end(input);
  });
}
