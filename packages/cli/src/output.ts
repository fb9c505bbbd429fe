/** Standard output and standard error of a command, whose reader may be slow or may leave: `kubelab … | less`, `kubelab … | head`. */

/** With `kubelab up | head` the reader may exit, but the command has to finish its work. */
export function outliveReaders(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', ignoreClosedPipe);
}

function ignoreClosedPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
}

/** A command that only prints, and has no end of its own, ends when its reader has left. */
export function endWithReader(): void {
  process.stdout.once('error', () => process.exit(0));
}

/** Waits until all that was written has left the process. An exit drops what a full pipe has not taken yet. */
export async function flushOutput(): Promise<void> {
  for (const stream of [process.stdout, process.stderr])
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve));
}
