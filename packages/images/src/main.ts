import { readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { dirname, join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { errorMessage, runComponent, UsageError } from '@kubelab/component-base';
import { http, IDLE_CONNECTION } from '@kubelab/component-base/http';
import { metricsPortFlags, serveMetricsPort } from '@kubelab/component-base/metrics-port';
import { giveToOwnerOf } from '@kubelab/lab/folder/owners';
import { ImageStore } from '@kubelab/lab/images/store';
import { parseAddress } from '@kubelab/lb';
import { containerLab } from '@kubelab/supervisor/control/container-lab';
import { serveControl } from '@kubelab/supervisor/control/serve';
import { serveRegistry } from './registry/serve.ts';
import { RegistryStore } from './registry/store.ts';
import { serveImages } from './serve.ts';

const flags = {
  listen: { type: 'string', default: '0.0.0.0:5443', description: 'host:port' },
  'client-ca-file': { type: 'string', required: true, description: 'CA of the nodes' },
  'tls-cert-file': { type: 'string', required: true, description: 'serving certificate' },
  'tls-private-key-file': { type: 'string', required: true, description: 'its key' },
  'registry-listen': {
    type: 'list',
    default: [],
    description:
      "also be a registry for push and pull, without TLS, on these host:port; the lab's own network only",
  },
  'member-pods-server': {
    type: 'string',
    description: "URL of the API where the lab's containers are shown as pods",
  },
  'host-routes': {
    type: 'list',
    default: [],
    description:
      "networks of pods and Services that the machine is to reach through a node, by routes of the engine's machine",
  },
  'images-dir': { type: 'string', required: true, description: 'folder with image archives and their index' },
  ...metricsPortFlags,
} as const;

/** The lab's image server, the only member with access to the host engine's socket. */
export function main(argv: readonly string[]): Promise<void> {
  return runComponent(
    {
      name: 'images',
      summary: "Gives nodes the images they ask for: from the lab's archives, or from the host's engine.",
      flags,
      async start({ flags, log, clock, onStop }) {
        const address = parseAddress(flags.listen);
        if (address === undefined) throw new UsageError(`"${flags.listen}" is not host:port`);
        const [ca, cert, key] = await Promise.all(
          [flags['client-ca-file'], flags['tls-cert-file'], flags['tls-private-key-file']].map((path) =>
            readFile(path),
          ),
        );
        const giveToUser = () =>
          giveToOwnerOf(flags['images-dir'], flags['images-dir']).then(
            (err) => err !== undefined && log.debug('files of the lab keep their owner', { err }),
            (err: unknown) => log.warn('the folder of images is not readable', { err }),
          );
        // A push and a cut write into the user's folder, and this process is root.
        const afterWrites = ({ method }: IncomingMessage, response: ServerResponse) => {
          if (method !== 'GET' && method !== 'HEAD') response.once('close', () => void giveToUser());
        };
        await giveToUser();
        const control = containerLab(flags['images-dir']);
        const serve = serveImages(new ImageStore(flags['images-dir']));
        const server = createServer(
          {
            ca,
            cert,
            key,
            requestCert: true,
            rejectUnauthorized: true,
            minVersion: 'TLSv1.2',
            ...IDLE_CONNECTION,
          },
          (request, response) => {
            const identity = String((request.socket as TLSSocket).getPeerCertificate().subject?.CN ?? '');
            const isControl = /^\/(v1\/(lab|members)|containerLogs|stats)\b/.test(request.url ?? '');
            (isControl
              ? serveControl(control, identity, request, response)
              : serve(identity, request, response)
            ).catch((error: unknown) => {
              log.warn('request failed', { err: errorMessage(error), url: request.url });
              response.destroy();
            });
          },
        );
        server.on('request', afterWrites);
        await new Promise<void>((resolve, reject) => {
          server.once('error', reject);
          server.listen(address.port, address.host, resolve);
        });
        onStop(() => server.closeAllConnections());
        log.info('serving images', { listen: flags.listen });
        const files = {
          ca: flags['client-ca-file'],
          cert: flags['tls-cert-file'],
          key: flags['tls-private-key-file'],
        };
        await serveMetricsPort({ flags, log, ...files }).then(onStop, (err: unknown) =>
          log.error('metrics are not served', { err }),
        );
        const api = flags['member-pods-server'];
        if (api !== undefined) {
          const { showContainers } = await import('@kubelab/supervisor/control/shown-containers');
          const pki = dirname(flags['client-ca-file']);
          onStop(
            showContainers({
              server: api,
              pki,
              images: flags['images-dir'],
              clock,
              log,
              routes: flags['host-routes'],
            }),
          );
        }
        const registry = serveRegistry(new RegistryStore(join(flags['images-dir'], 'registry')));
        for (const listen of flags['registry-listen']) {
          const place = parseAddress(listen);
          if (place === undefined) throw new UsageError(`"${listen}" is not host:port`);
          const plain = http.createServer(IDLE_CONNECTION, (request, response) => {
            registry(request, response).catch((error: unknown) => {
              log.warn('request of the registry failed', { err: errorMessage(error), url: request.url });
              response.destroy();
            });
          });
          plain.on('request', afterWrites);
          // Pushing a layer may take longer than Node's default limit for a request.
          plain.requestTimeout = 0;
          // The lab still works without its registry.
          plain.once('error', (err) => log.error('the registry is not served', { listen, err }));
          plain.listen(place.port, place.host);
          onStop(() => plain.closeAllConnections());
        }
      },
    },
    argv,
  );
}

if (import.meta.main) await main(process.argv.slice(2));
