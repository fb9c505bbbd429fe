import { mkdir, readdir, readFile, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { expecting, harmless, ifMissing } from '@kubelab/component-base/errors';

/** Lists a folder. A folder that does not exist is empty, but one that cannot be read is an error. */
export async function namesIn(folder: string): Promise<string[]> {
  return (await readdir(folder).catch(expecting('ENOENT', 'ENOTDIR'))) ?? [];
}

/** Returns the trimmed contents of a file, or '' if it does not exist. */
export async function textOrEmpty(path: string): Promise<string> {
  return (await readState(path))?.trim() ?? '';
}

/**
 * Reads a state file, or returns undefined if it does not exist. Other errors are thrown, so that unreadable
 * state is not mistaken for missing state.
 */
export function readState(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch(ifMissing);
}

/**
 * The most recent write to each file. Entries are never removed, because a kubelet has only a few such files.
 */
const replacements = new Map<string, Promise<void>>();

/**
 * Replaces a file atomically, so that readers never see partial content, even after a crash. Calls for the
 * same file are serialized.
 */
export function writeState(path: string, text: string, mode = 0o600): Promise<void> {
  const replace = async () => {
    await mkdir(dirname(path), { recursive: true });
    await replaceFile(path, text, { mode });
  };
  const done =
    replacements.get(path)?.catch(harmless('the previous caller got the error')).then(replace) ?? replace();
  replacements.set(path, done);
  return done;
}

/** Returns the size of a file, or 0 if it does not exist. */
export async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(ifMissing))?.size ?? 0;
}
