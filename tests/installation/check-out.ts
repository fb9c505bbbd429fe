/** Provides the code of released versions. */
import { mkdir } from 'node:fs/promises';
import { execute, must, ROOT } from '../support/lab.ts';

/** The last release whose nodes had no volumes for their own files. */
export const WITHOUT_KEPT_FOLDERS = '58443899';

/** Returns the reason to skip a test that needs this commit, or false. */
export async function commitMissing(commit: string): Promise<string | false> {
  const { code } = await execute('git', ['-C', ROOT, 'cat-file', '-e', commit]);
  return code !== 0 && `this clone does not have the commit ${commit}`;
}

/**
 * Writes the commit's files to `folder`. Its `kubelab` script installs the dependencies when it first runs.
 */
export async function extractCommit(commit: string, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  const script = 'git -C "$0" archive "$1" | tar -x -C "$2"';
  must(script, await execute('sh', ['-ec', script, ROOT, commit, folder]));
}
