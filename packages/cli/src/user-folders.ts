/** Locates the folders that kubelab uses outside a lab's home. The library imports this module, so it must load on Node 18. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

/**
 * Docker Desktop and colima create these in the home folder. They are the only way to detect a virtual machine without a running engine.
 */
const VM_FOLDERS = ['.docker/desktop', '.colima'];
const SYSTEM_TEMPORARY = /^(\/private)?(\/tmp$|\/var\/folders\/)/;

/** Returns the path of kubelab's folder in the user's cache directory. */
export function userCache(): string {
  return resolve(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'kubelab');
}

/**
 * Creates a folder for a temporary lab. If the container engine may run in a virtual machine, the folder goes in the user's cache, because
 * containers must mount it and the VM may see only the home folder. Otherwise, or if the user has set `TMPDIR`, it goes in the system's
 * temporary folder.
 */
export async function temporaryLabFolder(prefix: string, platform = process.platform): Promise<string> {
  const mayUseVm = platform === 'darwin' || VM_FOLDERS.some((name) => existsSync(join(homedir(), name)));
  if (mayUseVm && SYSTEM_TEMPORARY.test(tmpdir())) {
    const inCache = await mkdir(userCache(), { recursive: true })
      .then(() => mkdtemp(join(userCache(), prefix)))
      // On failure, fall back to the system's temporary folder, so that labs without containers work with a read-only home folder.
      .catch(() => undefined);
    if (inCache !== undefined) return inCache;
  }
  return mkdtemp(join(tmpdir(), prefix));
}
