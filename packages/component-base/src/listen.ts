import type { ListenOptions, Server } from 'node:net';

/** Resolves when the server is listening, and rejects if it cannot listen, for example because the port is in use. */
export function listen(server: Server, options: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => server.once('error', reject).listen(options, resolve));
}
