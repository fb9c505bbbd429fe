/**
 * Handles stdout and stderr when the reader is slow or exits early, as in `kubelab … | less` and
 * `kubelab … | head`.
 */

/**
 * Ignores EPIPE, so that a command such as `kubelab up | head` finishes its work even after the reader has
 * exited.
 */
export function outliveReaders(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', ignoreClosedPipe);
}

function ignoreClosedPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
}

/**
 * Makes the process exit when the reader of stdout closes the pipe. Use this in commands that print until
 * they are interrupted.
 */
export function endWithReader(): void {
  process.stdout.once('error', () => process.exit(0));
}

/** Waits until all output is written. Exiting earlier would drop whatever does not fit into a full pipe. */
export async function flushOutput(): Promise<void> {
  for (const stream of [process.stdout, process.stderr])
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve));
}
