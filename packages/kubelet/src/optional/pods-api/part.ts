/**
 * Opens the socket of the pods API, from which agents on the node read its pods without the API server. Any
 * pod that can mount the socket's folder can read all pods of the node.
 */
import { mkdir, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { listen } from '@kubelab/component-base';
import { onceWithRetry } from '../../loops.ts';
import type { OptionalPart, PartContext } from '../part.ts';

export function createPart({ folder, log, workers }: PartContext): OptionalPart {
  const watchers = new Set<(podUid: string) => void>();
  const warn = (err: unknown) => log.warn('failed to serve the pods API', { err });

  async function serve(signal: AbortSignal): Promise<void> {
    // Few nodes ever get a client, so the server is loaded when the first one connects.
    const server = onceWithRetry(async () => {
      const created = (await import('./server.ts')).podsServer(workers, watchers);
      signal.addEventListener('abort', () => void created.stop(0), { once: true });
      return created;
    });
    const listener = createServer((socket) => {
      socket.on('error', () => socket.destroy());
      server().then((loaded) => loaded.serve(socket), warn);
    });

    const path = join(folder, 'pods-api', 'pods-api.sock');
    await mkdir(dirname(path), { recursive: true, mode: 0o750 });
    await rm(path, { force: true });
    await listen(listener, { path, signal });
  }

  return {
    start: (signal) => serve(signal).catch(warn),
    onPodChange(podUid) {
      for (const watcher of watchers) watcher(podUid);
    },
  };
}
