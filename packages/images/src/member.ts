import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { type ComponentContext, type ComponentOptions, errorMessage } from '@kubelab/component-base';
import { http, IDLE_CONNECTION, readAsStream } from '@kubelab/component-base/http';
import { serveMetricsPort } from '@kubelab/component-base/metrics-port';
import { identityOf, readTlsFiles } from '@kubelab/lab/api';
import { giveToOwnerOf } from '@kubelab/lab/folder';
import { ImageStore, REGISTRY_PASSWORD_FILE } from '@kubelab/lab/images';
import { requireAddress } from '@kubelab/lb';
import { imagesFlags } from './flags.ts';
import { admit, ownPassword } from './registry/access.ts';
import { type Peer, peerInContainer, peerOnHost } from './registry/peer.ts';
import { serveRegistry } from './registry/serve.ts';
import { RegistryStore } from './registry/store.ts';
import { serveImages } from './serve.ts';

type Context = ComponentContext<typeof imagesFlags>;

/** Handles a request on the image server's port, or returns undefined to leave it to the image server. */
type OtherRoutes = (request: IncomingMessage, response: ServerResponse) => Promise<void> | undefined;

/**
 * The lab's image server and registry. It is the only component with access to the socket of the host's
 * container engine.
 */
export const images: ComponentOptions<typeof imagesFlags> = {
  name: 'images',
  summary: "Serves images to nodes, from the lab's archives or from the host's container engine.",
  flags: imagesFlags,
  start: async (context) => void (await startImageServer(context)),
};

export async function startImageServer(context: Context, otherRoutes?: OtherRoutes): Promise<Server> {
  await giveFilesToUser(context);
  const server = await listenForMembers(context, otherRoutes);
  await listenForMetrics(context);
  // The lab still works without its registry.
  await listenAsRegistry(context).catch((err: unknown) =>
    context.log.error('could not serve the registry', { err }),
  );
  return server;
}

async function listenForMembers(context: Context, otherRoutes: OtherRoutes | undefined): Promise<Server> {
  const { flags, log, onStop } = context;
  const { host, port } = requireAddress(flags.listen);
  const tls = await readTlsFiles(
    flags['client-ca-file'],
    flags['tls-cert-file'],
    flags['tls-private-key-file'],
  );
  const { 'cache-dir': cacheDir, 'config-dir': configDir = flags['images-dir'] } = flags;
  const cache = cacheDir === undefined ? undefined : { cacheDir, configDir };
  const serve = serveImages(new ImageStore(flags['images-dir']), cache);
  const server = createServer(
    { ...tls, requestCert: true, rejectUnauthorized: true, minVersion: 'TLSv1.2', ...IDLE_CONNECTION },
    listener(
      context,
      'request failed',
      (request, response) =>
        otherRoutes?.(request, response) ?? serve(identityOf(request), request, response),
    ),
  );
  server.on('secureConnection', readAsStream);
  await once(server.listen(port, host), 'listening');
  onStop(() => server.close().closeAllConnections());
  log.info('serving images', { listen: flags.listen });
  return server;
}

async function listenForMetrics({ flags, log, metrics, onStop }: Context): Promise<void> {
  const { 'client-ca-file': ca, 'tls-cert-file': cert, 'tls-private-key-file': key } = flags;
  await serveMetricsPort({ flags, log, metrics, ca, cert, key }).then(onStop, (err: unknown) =>
    log.error('could not serve metrics', { err }),
  );
}

async function listenAsRegistry(context: Context): Promise<void> {
  const { flags, log, onStop } = context;
  const folder = flags['images-dir'];
  if (flags['registry-listen'].length === 0) return;

  const registry = serveRegistry(new RegistryStore(join(folder, 'registry')));
  const password = await ownPassword(join(folder, REGISTRY_PASSWORD_FILE));
  await giveFilesToUser(context);
  // Docker's daemon pushes as root.
  const owners = [0, (await stat(folder)).uid, Number(process.env['SUDO_UID'])];

  for (const listen of flags['registry-listen']) {
    const { host, port } = requireAddress(listen);
    const peers = new WeakMap<Socket, Promise<Peer>>();
    const serve = async (request: IncomingMessage, response: ServerResponse) => {
      const { socket } = request;
      const peer =
        peers.get(socket) ?? (host === '0.0.0.0' ? peerInContainer(socket) : peerOnHost(socket, owners));
      peers.set(socket, peer);
      if (admit(request, response, await peer, password)) await registry(request, response);
    };

    const server = http.createServer(IDLE_CONNECTION, listener(context, 'registry request failed', serve));
    // Pushing a layer may take longer than Node's default limit for a request.
    server.requestTimeout = 0;
    // Only log the error, because the lab still works without its registry.
    server.once('error', (err) => log.error('could not serve the registry', { listen, err }));
    server.listen(port, host);
    onStop(() => server.close().closeAllConnections());
  }
}

function listener(
  context: Context,
  failure: string,
  serve: (request: IncomingMessage, response: ServerResponse) => Promise<void>,
): RequestListener {
  return (request, response) => {
    const { method, url } = request;
    if (method !== 'GET' && method !== 'HEAD') response.once('close', () => void giveFilesToUser(context));
    serve(request, response).catch((error: unknown) => {
      context.log.warn(failure, { err: errorMessage(error), url });
      response.destroy();
    });
  };
}

/**
 * Gives the user ownership of the files in the images folder. This process runs as root, and writes files
 * there for image pushes and network partitions.
 */
export function giveFilesToUser({ flags, log }: Context): Promise<unknown> {
  return giveToOwnerOf(flags['images-dir'], flags['images-dir']).then(
    (err) => err !== undefined && log.debug("could not change the owner of the lab's files", { err }),
    (err: unknown) => log.warn('could not read the images folder', { err }),
  );
}
