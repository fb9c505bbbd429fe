/** Locates the folders that kubelab uses outside a lab's home. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { harmless } from '@kubelab/component-base/errors';

/**
 * Docker Desktop and colima create these folders in the home folder. While the container engine is stopped,
 * they are the only sign that it runs in a virtual machine.
 */
const VM_FOLDERS = ['.docker/desktop', '.colima'];
const SYSTEM_TEMPORARY = /^(\/private)?(\/tmp$|\/var\/folders\/)/;

/** Returns the path of kubelab's folder in the user's cache directory. */
export function userCache(): string {
  return resolve(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'kubelab');
}

/**
 * Creates a folder for a temporary lab, normally in the system's temporary folder.
 *
 * If the container engine may run in a virtual machine, the folder is created in the user's cache instead,
 * unless the user has set `TMPDIR`. Containers must mount the folder, and the VM may have access only to the
 * home folder.
 */
export async function temporaryLabFolder(prefix: string, platform = process.platform): Promise<string> {
  const mayUseVm = platform === 'darwin' || VM_FOLDERS.some((name) => existsSync(join(homedir(), name)));
  if (mayUseVm && SYSTEM_TEMPORARY.test(tmpdir())) {
    const inCache = await mkdir(userCache(), { recursive: true })
      .then(() => mkdtemp(join(userCache(), prefix)))
      .catch(harmless("labs without containers also work in the system's temporary folder"));
    if (inCache !== undefined) return inCache;
  }
  return mkdtemp(join(tmpdir(), prefix));
}
