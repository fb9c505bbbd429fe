import { access, constants, stat } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';
import { harmless } from '@kubelab/component-base/errors';

/** Where CRI-O's own packages install conmon. */
export const CRIO_PROGRAMS_FOLDER = '/usr/libexec/crio';

export async function missingTools(names: readonly string[]): Promise<string[]> {
  const found = await Promise.all(names.map(findProgram));
  return names.filter((_, i) => found[i] === undefined);
}

/** Finds a program in PATH. `/usr/sbin` and `/sbin` are searched too, even for non-root users. */
export async function findProgram(name: string): Promise<string | undefined> {
  const folders = [...(process.env.PATH ?? '').split(':').filter(isAbsolute), '/usr/sbin', '/sbin'];
  for (const path of folders.map((folder) => join(folder, name))) {
    if (await isProgram(path)) return path;
  }
  return undefined;
}

export async function isProgram(path: string): Promise<boolean> {
  const isFile = await access(path, constants.X_OK)
    .then(async () => (await stat(path)).isFile())
    .catch(harmless('like a shell, skip entries of PATH that cannot be used'));
  return isFile === true;
}
