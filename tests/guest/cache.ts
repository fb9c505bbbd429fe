import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { execute, must } from '../support/lab.ts';

/**
 * The cache folder, which is outside the checkout. It contains the guest VM's operating system, the emulator,
 * and the disks and logs of the last run.
 */
export const CACHE = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'kubelab/guest');

/**
 * Returns the cached folder for this recipe. If it does not exist, this function removes the older folders of
 * the same `kind` and builds it.
 */
export async function cached(
  kind: string,
  recipe: object,
  build: (folder: string) => Promise<void>,
): Promise<string> {
  const folder = join(
    CACHE,
    `${kind}-${createHash('sha256').update(JSON.stringify(recipe)).digest('hex').slice(0, 12)}`,
  );
  if (existsSync(folder)) return folder;
  await mkdir(CACHE, { recursive: true });
  for (const older of await readdir(CACHE)) {
    // Use `--one-file-system`, because an interrupted mmdebstrap may have left /dev and /proc mounted in the
    // folder.
    if (older.startsWith(`${kind}-`)) await host('rm', '-rf', '--one-file-system', join(CACHE, older));
  }
  await mkdir(`${folder}.unfinished`);
  await build(`${folder}.unfinished`);
  await rename(`${folder}.unfinished`, folder);
  return folder;
}

export interface DebianRecipe {
  readonly suite: string;
  readonly packages: readonly string[];
}

/**
 * Installs Debian packages into a folder, using this machine's apt mirror, or the default Debian mirror if
 * there is none.
 */
export async function installDebian(
  { suite, packages }: DebianRecipe,
  tree: string,
  ...flags: readonly string[]
): Promise<void> {
  const uris = await host('apt-get', 'indextargets', '--format', '$(REPO_URI)', 'Label: Debian');
  const mirror = uris.split('\n').filter(Boolean).slice(0, 1);
  await host('mmdebstrap', ...flags, `--include=${packages.join()}`, suite, tree, ...mirror);
}

/** Runs a program on the host and returns its output. Throws if the program fails. */
export async function host(program: string, ...words: readonly string[]): Promise<string> {
  const env = { PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
  return must([program, ...words].join(' '), await execute(program, words, { env, timeoutMs: 3_600_000 }));
}
