/** Removes temporary files, even if the command is interrupted. */
import { mkdtemp } from 'node:fs/promises';
import { removeTreeSync } from '@kubelab/component-base/remove-tree';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const paths = new Set<string>();

/**
 * Removes the file or folder when the result is disposed, or earlier if the process exits or gets a signal.
 */
export function removedAtEnd(path: string): Disposable & { readonly path: string } {
  if (paths.size === 0) {
    for (const signal of SIGNALS) process.prependListener(signal, onSignal);
    process.on('exit', removeAll);
  }
  paths.add(path);
  return { path, [Symbol.dispose]: () => remove(path) };
}

/** Creates a private folder whose name starts with `prefix`. See `removedAtEnd`. */
export async function temporaryFolder(prefix: string): Promise<Disposable & { readonly path: string }> {
  return removedAtEnd(await mkdtemp(prefix));
}

function remove(path: string): void {
  try {
    removeTreeSync(path);
  } finally {
    paths.delete(path);
    if (paths.size === 0) {
      for (const signal of SIGNALS) process.off(signal, onSignal);
      process.off('exit', removeAll);
    }
  }
}

function removeAll(): void {
  for (const path of paths) remove(path);
}

function onSignal(signal: NodeJS.Signals): void {
  // If the command has its own handler for this signal, let that handler decide when to exit.
  if (process.listenerCount(signal) > 1) return;
  removeAll();
  process.kill(process.pid, signal);
}
