import { randomUUID } from 'node:crypto';
import { rename, rm, writeFile } from 'node:fs/promises';
import { harmless, naming } from '@kubelab/component-base/errors';

/** Reports whether a system call failed. Such an error says nothing about the content of a file. */
export function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && 'syscall' in error;
}

/** Replaces the file atomically, so that a crash or a full disk leaves the old content. Of concurrent writers, the last one wins. */
export async function replaceFile(
  path: string,
  text: string,
  options?: { mode?: number; flush?: boolean },
): Promise<void> {
  const draft = `${path}.${randomUUID()}.new`;
  try {
    await writeFile(draft, text, options);
    await rename(draft, path);
  } catch (error) {
    await rm(draft, { force: true }).catch(harmless('the first error is reported'));
    naming(path)(error);
  }
}

/** For the temporary file that an interrupted `replaceFile` left behind, returns the name of its target. Other names are unchanged. */
export function targetOfDraft(name: string): string {
  return name.replace(/(?<=\.json)(\.[\da-f-]{36})?\.new$/, '');
}

export { hasCode } from '@kubelab/component-base/errors';
