import { createServer, type Server } from 'node:net';
import { listen } from '@kubelab/component-base';
import type { GrpcServer } from '@kubelab/rpc';

/** Serves gRPC on a Unix socket. */
export async function serveSocket(server: GrpcServer, path: string): Promise<Server> {
  const listener = createServer((socket) => server.serve(socket));
  await listen(listener, { path });
  return listener;
}
