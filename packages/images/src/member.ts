import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { dirname, join } from 'node:path';
import { type ComponentContext, type ComponentOptions, errorMessage, must } from '@kubelab/component-base';
import { http, IDLE_CONNECTION } from '@kubelab/component-base/http';
import { serveMetricsPort } from '@kubelab/component-base/metrics-port';
import { giveToOwnerOf } from '@kubelab/lab/folder';
import { ImageStore } from '@kubelab/lab/images';
import { SaveFolder } from '@kubelab/lab/saves';
import { requireAddress } from '@kubelab/lb';
import { containerLab } from '@kubelab/supervisor/containers/container-lab';
import { identityOf, serveControl } from '@kubelab/supervisor/control/serve';
import { imagesFlags } from './flags.ts';
import { serveRegistry } from './registry/serve.ts';
import { RegistryStore } from './registry/store.ts';
import { serveImages } from './serve.ts';

type Context = ComponentContext<typeof imagesFlags>;

const CONTROL_PATHS = /^\/(v1\/(lab|members|saves|back)|containerLogs|stats)\b/;

/**
 * The lab's image server, the only member with access to the host engine's socket. A lab of containers has no supervisor, so this member
 * also serves the control service there and shows the members as pods.
 */
export const images: ComponentOptions<typeof imagesFlags> = {
  name: 'images',
  summary: "Serves images to nodes, from the lab's archives or from the host's container engine.",
  flags: imagesFlags,
  async start(context) {
    await giveFilesToUser(context);
    await listenForMembers(context);
    await listenForMetrics(context);
    await showMembers(context);
    listenAsRegistry(context);
    saveWhenReady(context).catch((err: unknown) =>
      context.log.warn("could not save the lab's initial state", { err }),
    );
  },
};

/** Nodes ask for images on this port, and the dashboard and API servers reach the control service. */
async function listenForMembers(context: Context): Promise<void> {
  const { flags, log, onStop } = context;
  const { host, port } = requireAddress(flags.listen);
  const [ca, cert, key] = await Promise.all(
    [flags['client-ca-file'], flags['tls-cert-file'], flags['tls-private-key-file']].map((path) =>
      readFile(path),
    ),
  );
  const control = containerLab(flags['images-dir']);
  const serve = serveImages(new ImageStore(flags['images-dir']));
  const server = createServer(
    { ca, cert, key, requestCert: true, rejectUnauthorized: true, minVersion: 'TLSv1.2', ...IDLE_CONNECTION },
    listener(context, 'request failed', (request, response) =>
      CONTROL_PATHS.test(request.url ?? '')
        ? serveControl(control, identityOf(request), request, response)
        : serve(identityOf(request), request, response),
    ),
  );
  await once(server.listen(port, host), 'listening');
  onStop(() => server.close().closeAllConnections());
  log.info('serving images', { listen: flags.listen });
}

async function listenForMetrics({ flags, log, onStop }: Context): Promise<void> {
  const { 'client-ca-file': ca, 'tls-cert-file': cert, 'tls-private-key-file': key } = flags;
  await serveMetricsPort({ flags, log, ca, cert, key }).then(onStop, (err: unknown) =>
    log.error('metrics are not served', { err }),
  );
}

async function showMembers({ flags, clock, log, onStop }: Context): Promise<void> {
  const server = flags['member-pods-server'];
  if (server === undefined) return;
  const { showContainers } = await import('@kubelab/supervisor/containers/shown-containers');
  const pki = dirname(flags['client-ca-file']);
  onStop(
    showContainers({ server, pki, images: flags['images-dir'], routes: flags['host-routes'], clock, log }),
  );
}

async function saveWhenReady(context: Context): Promise<void> {
  const { flags, signal } = context;
  if (flags['member-pods-server'] === undefined || !new SaveFolder(flags['images-dir']).isFirstDue) return;
  const { saveComposeLab } = await import('@kubelab/supervisor/containers/first-ready');
  await saveComposeLab(must(await containerLab(flags['images-dir']).site?.()), signal);
  await giveFilesToUser(context);
}

function listenAsRegistry(context: Context): void {
  const { flags, log, onStop } = context;
  const registry = serveRegistry(new RegistryStore(join(flags['images-dir'], 'registry')));
  for (const listen of flags['registry-listen']) {
    const { host, port } = requireAddress(listen);
    const server = http.createServer(
      IDLE_CONNECTION,
      listener(context, 'request of the registry failed', registry),
    );
    // Pushing a layer may take longer than Node's default limit for a request.
    server.requestTimeout = 0;
    // The lab still works without its registry.
    server.once('error', (err) => log.error('the registry is not served', { listen, err }));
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

/** A push and a cut write into the user's folder, and this process is root. */
function giveFilesToUser({ flags, log }: Context): Promise<unknown> {
  return giveToOwnerOf(flags['images-dir'], flags['images-dir']).then(
    (err) => err !== undefined && log.debug("could not change the owner of the lab's files", { err }),
    (err: unknown) => log.warn('the folder of images is not readable', { err }),
  );
}
