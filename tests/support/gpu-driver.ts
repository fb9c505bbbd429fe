import { createServer, type Server } from 'node:net';
import { once } from 'node:events';
import { GrpcServer, loadProto, type ServerStream } from '@kubelab/rpc';

const HEALTHY = 1;

interface ClaimRequest {
  readonly claims: readonly { readonly uid: string; readonly name: string }[];
}

/**
 * The node plugin of a dynamic resource allocation driver. It prepares the same fake device for every claim.
 */
export class GpuDriver {
  readonly prepared = new Set<string>();
  readonly #server = new GrpcServer();
  readonly #stop = new AbortController();
  #listener: Server | undefined;

  constructor({
    name,
    pool,
    device,
  }: { readonly name: string; readonly pool: string; readonly device: string }) {
    const answer = (claims: ClaimRequest['claims'], devices: readonly object[]) => ({
      claims: Object.fromEntries(claims.map(({ uid }) => [uid, { devices }])),
    });
    this.#server.addService(loadProto('plugin-registration').service('pluginregistration.Registration'), {
      unary: {
        GetInfo: () => ({
          type: 'DRAPlugin',
          name,
          supportedVersions: ['v1.DRAPlugin', 'v1alpha1.DRAResourceHealth'],
        }),
        NotifyRegistrationStatus: () => ({}),
      },
    });
    this.#server.addService(loadProto('dra').service('k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin'), {
      unary: {
        NodePrepareResources: ({ claims }: ClaimRequest) => {
          for (const { uid } of claims) this.prepared.add(uid);
          return answer(claims, [{ poolName: pool, deviceName: device }]);
        },
        NodeUnprepareResources: ({ claims }: ClaimRequest) => {
          for (const { uid } of claims) this.prepared.delete(uid);
          return answer(claims, []);
        },
      },
    });
    this.#server.addService(loadProto('dra-health').service('v1alpha1.DRAResourceHealth'), {
      serverStream: {
        NodeWatchResources: async (_request: object, stream: ServerStream<unknown, object>) => {
          stream.write({
            devices: [{ device: { poolName: pool, deviceName: device }, health: HEALTHY }],
          });
          await once(this.#stop.signal, 'abort');
        },
      },
    });
  }

  /** `socket` must be in the kubelet's `plugins_registry` folder, where the kubelet discovers drivers. */
  async listen(socket: string): Promise<void> {
    this.#listener = createServer((connection) => this.#server.serve(connection));
    this.#listener.listen(socket);
    await once(this.#listener, 'listening');
  }

  async close(): Promise<void> {
    this.#stop.abort();
    this.#listener?.close();
    await this.#server.stop(0);
  }
}
