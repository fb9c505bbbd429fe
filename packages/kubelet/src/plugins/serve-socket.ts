import { createServer, type Server } from 'node:net';
import type { GrpcServer } from '@kubelab/rpc';

/** Serves gRPC on a socket of the file system. */
export function serveSocket(server: GrpcServer, path: string): Promise<Server> {
  return new Promise((resolve, reject) => {
    const listener = createServer((socket) => server.serve(socket));
    listener.once('error', reject);
    listener.listen(path, () => resolve(listener));
  });
}
