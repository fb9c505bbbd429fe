/** Provides the code of released versions. */
import { mkdir } from 'node:fs/promises';
import { execute, must, ROOT } from '../support/lab.ts';

export type Format = 'lab' | 'backup' | 'save' | 'recording' | 'progress' | 'replay' | 'containers';

/** The formats that each commit could write. Add the commit of each new release. */
export const RELEASES: Readonly<Record<string, readonly Format[]>> = {
  '944ecd7': ['lab'],
  f39ed481: ['lab', 'backup'],
  bf6499fe: ['lab', 'backup', 'save', 'recording', 'progress'],
  d12628a7: ['replay'],
  f6629346: ['lab', 'backup', 'save', 'recording', 'progress', 'replay'],
  '34f4005c': ['lab', 'backup', 'save', 'recording', 'progress', 'replay'],
  f77f4db9: ['lab', 'backup', 'save', 'recording', 'progress', 'replay'],
  c4084168: ['lab', 'backup', 'save', 'recording', 'progress', 'replay', 'containers'],
  '58443899': ['lab', 'backup', 'save', 'recording', 'progress', 'replay', 'containers'],
  '8107e705': ['lab', 'backup', 'save', 'recording', 'progress', 'replay', 'containers'],
  '1d5e4e45': ['lab', 'backup', 'save', 'recording', 'progress', 'replay', 'containers'],
  f24c7b40: ['lab', 'backup', 'save', 'recording', 'progress', 'replay', 'containers'],
};

/** The release whose data `npm run test:e2e` opens. */
export const LAST_RELEASE = 'f24c7b40';

/** The last release whose nodes had no volumes for their own files. */
export const WITHOUT_KEPT_FOLDERS = '58443899';

/** The release that hid a node's files below its new volumes on podman. */
export const HIDING_FILES = '8107e705';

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
