/** Turns file system errors into messages that name the path and the next step. */
import { tmpdir } from 'node:os';
import { errorMessage } from '@kubelab/component-base';

export const DISK_FULL = /\b(ENOSPC|EDQUOT): |No space left on device|Disk quota exceeded/;

const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [DISK_FULL, 'free up disk space'],
  [
    /\b(EACCES|EPERM): /,
    'check the owner and permissions (an earlier "sudo kubelab" leaves files owned by root)',
  ],
  [/\bEROFS: /, 'make the file system writable'],
  [/\b(EMFILE|ENFILE): /, 'raise the limit on open files with "ulimit -n"'],
  [/\bEIO: |Input\/output error/, 'check the disk or network share'],
];

/**
 * Returns the next step after a file system error, or undefined for other errors. It reads the message,
 * because such errors also arrive as text from child processes.
 */
export async function diskHint(error: unknown): Promise<string | undefined> {
  const message = errorMessage(error);
  const remedy = REMEDIES.find(([pattern]) => pattern.test(message))?.[1];
  // Sockets and signals fail with some of the same codes.
  if (remedy === undefined || /\b(listen|connect|bind|kill) E[A-Z]+/.test(message)) return undefined;
  const hint = `${remedy}, and then run the command again`;
  if (/, \w+ '/.test(message)) return hint;
  const { labHome } = await import('@kubelab/lab');
  return `${hint}. kubelab keeps its files in ${labHome()} and ${tmpdir()}`;
}
