/** Reports whether a system call failed. Such an error says nothing about the content of a file. */
export function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && 'syscall' in error;
}

export { hasCode } from '@kubelab/component-base/errors';
