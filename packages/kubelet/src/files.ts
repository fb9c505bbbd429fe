import { readFile, rename, stat, writeFile } from 'node:fs/promises';

/** The trimmed text of a file, or '' if it cannot be read, as where a kernel does not show it. */
export async function textOrEmpty(path: string): Promise<string> {
  return (await readFile(path, 'utf8').catch(() => '')).trim();
}

/** Returns undefined only if the file does not exist. State that cannot be read must not pass for none. */
export function readState(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
}

/** The newest replacement of each file. A kubelet has only a few such files. */
const replacements = new Map<string, Promise<void>>();

/** Replaces a file in one step, so that neither a reader nor a crash finds a part of it. Calls for the same file take turns. */
export function replaceFile(path: string, text: string, mode = 0o600): Promise<void> {
  const replace = async () => {
    await writeFile(`${path}.new`, text, { mode, flush: true });
    await rename(`${path}.new`, path);
  };
  const done = replacements.get(path)?.then(replace, replace) ?? replace();
  replacements.set(path, done);
  return done;
}

/** A file that does not exist has the size 0. */
export async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(() => undefined))?.size ?? 0;
}
