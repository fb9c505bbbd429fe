/** Handles stdout and stderr when the reader is slow or exits early, as in `kubelab … | less` and `kubelab … | head`. */

/** With `kubelab up | head` the reader may exit, but the command has to finish its work. */
export function outliveReaders(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', ignoreClosedPipe);
}

function ignoreClosedPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
}

/** Exits when the reader closes the pipe. For commands that print until they are interrupted. */
export function endWithReader(): void {
  process.stdout.once('error', () => process.exit(0));
}

/** Waits until all output is written. Exiting earlier would drop whatever does not fit into a full pipe. */
export async function flushOutput(): Promise<void> {
  for (const stream of [process.stdout, process.stderr])
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve));
}
