import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { execute, installedKubectls, ROOT } from '../support/lab.ts';

export const withoutKubectl = installedKubectls([]).size === 0 && 'no kubectl is installed';

/** Returns the command that runs `operator.ts`, optionally with a planted bug. */
export function operator(bug = ''): string[] {
  return [process.execPath, join(import.meta.dirname, 'operator.ts'), bug];
}

export function create(data: Readonly<Record<string, string>> = {}): string {
  const database = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'db', labels: { database: '' } },
    data,
  };
  return `echo '${JSON.stringify(database)}' | kubectl create --validate=false -f -`;
}

export function awaitOutput(command: string): string {
  return `until test -n "$(kubectl ${command} 2>/dev/null)"; do sleep 0.1; done`;
}

/**
 * Creates a temporary folder. It is also used as the command's TMPDIR, so that a test can check for leftover
 * files.
 */
export async function scratch(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'ct-'));
  t.after(() => rm(folder, { recursive: true, force: true }));
  return folder;
}

export function crashtest(folder: string, ...words: string[]) {
  return execute(join(ROOT, 'kubelab'), ['crashtest', ...words], {
    env: { TMPDIR: folder },
    timeoutMs: 900_000,
  });
}
