import net from 'node:net';
import type { Duplex } from 'node:stream';

/**
 * Resolves when the server is listening, and rejects if it cannot listen, for example because the port is in
 * use.
 */
export function listen(server: net.Server, options: net.ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => server.once('error', reject).listen(options, resolve));
}

/**
 * Passes each connection to `serve`. Resolves with a function that closes the port and all its connections.
 */
export async function servePort(
  options: net.ListenOptions,
  serve: (socket: net.Socket) => void,
): Promise<() => void> {
  const sockets = new Set<net.Socket>();
  const server = net.createServer((socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket)).on('error', () => socket.destroy());
    serve(socket);
  });
  await listen(server, options);
  return () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
}

/**
 * Connects a proxy to a backend. Resolves with undefined if that fails or takes longer than `timeout`
 * milliseconds.
 */
export function dial(options: net.TcpNetConnectOpts & { timeout: number }): Promise<net.Socket | undefined> {
  return new Promise((resolve) => {
    const socket = net.connect({ ...options, allowHalfOpen: true }, () => resolve(socket.setTimeout(0)));
    const fail = () => {
      socket.destroy();
      resolve(undefined);
    };
    socket.once('timeout', fail).on('error', fail);
  });
}

/** Copies data in both directions. When one side fails or closes, the other is closed too. */
export function pipeBothWays(client: Duplex, backend: Duplex): void {
  const end = () => {
    client.destroy();
    backend.destroy();
  };
  // If both peers have closed their half, the other side closes by itself once it has written everything.
  const onClose = () => (client.readableEnded && backend.readableEnded ? undefined : end());
  for (const side of [client, backend]) side.on('error', end).once('close', onClose);
  // The client may have disconnected while the backend was dialled.
  if (client.destroyed) end();
  else client.pipe(backend).pipe(client);
}
