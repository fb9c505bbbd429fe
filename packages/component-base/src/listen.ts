import type { ListenOptions, Server } from 'node:net';

/** Resolves when the server listens, and rejects if it cannot, as when the port is taken. */
export function listen(server: Server, options: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => server.once('error', reject).listen(options, resolve));
}
