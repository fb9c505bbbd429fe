/**
 * Importing this module makes the test process fail if a component reported an internal error. That covers
 * components in this process, and in every process that inherits its environment. The test runner loads it
 * for all test files.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const inherited = process.env['KUBELAB_INTERNAL_ERRORS_FILE'];
/** Has one line for each error. The file is only created by the first error. */
export const INTERNAL_ERRORS_FILE = inherited ?? join(tmpdir(), `kubelab-internal-errors-${randomUUID()}`);

if (inherited === undefined) {
  process.env['KUBELAB_INTERNAL_ERRORS_FILE'] = INTERNAL_ERRORS_FILE;
  process.once('exit', () => {
    const lines = new Set(takeInternalErrors(/./));
    if (lines.size === 0) return;
    writeSync(
      2,
      `Components kept repeating warnings or reported internal errors:\n${[...lines].join('\n').replaceAll('\\n', '\n')}\n`,
    );
    process.exitCode = 1;
  });
}

/**
 * Returns the reported errors that match `pattern`, and marks them as expected. For tests that cause such an
 * error on purpose.
 */
export function takeInternalErrors(pattern: RegExp): string[] {
  if (!existsSync(INTERNAL_ERRORS_FILE)) return [];
  const lines = readFileSync(INTERNAL_ERRORS_FILE, 'utf8').split('\n').filter(Boolean);
  const others = lines.filter((line) => !pattern.test(line));
  if (others.length === 0) rmSync(INTERNAL_ERRORS_FILE);
  else writeFileSync(INTERNAL_ERRORS_FILE, `${others.join('\n')}\n`);
  return lines.filter((line) => pattern.test(line));
}
