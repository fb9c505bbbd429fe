import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Returns the trimmed contents of a file, or '' if it cannot be read, for example because the kernel does not provide it. */
export async function textOrEmpty(path: string): Promise<string> {
  return (await readFile(path, 'utf8').catch(() => '')).trim();
}

/**
 * Reads a state file, or returns undefined if it does not exist. Other errors are thrown, so that unreadable state is not mistaken for
 * missing state.
 */
export function readState(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
}

/** The most recent write to each file. Entries are never removed, because a kubelet has only a few such files. */
const replacements = new Map<string, Promise<void>>();

/** Replaces a file atomically, so that readers never see partial content, even after a crash. Calls for the same file are serialized. */
export function replaceFile(path: string, text: string, mode = 0o600): Promise<void> {
  const replace = async () => {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(`${path}.new`, text, { mode, flush: true });
    await rename(`${path}.new`, path);
  };
  const done = replacements.get(path)?.then(replace, replace) ?? replace();
  replacements.set(path, done);
  return done;
}

/** Returns the size of a file, or 0 if it does not exist. */
export async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(() => undefined))?.size ?? 0;
}
