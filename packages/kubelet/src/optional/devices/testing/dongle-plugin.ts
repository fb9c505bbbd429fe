import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { GrpcServer, type ServerStream } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import { API_VERSION, type DeviceGrant, pluginService, registrationService } from '../messages.ts';
import { serveSocket } from '../../../plugins/serve-socket.ts';

export interface DonglePluginOptions {
  /** `/var/lib/kubelet/device-plugins` */
  readonly folder: string;
  readonly resource: string;
  /** Ids of healthy devices. */
  readonly devices: readonly string[];
  /**
   * Returns the container options for the allocated devices. The default puts the device IDs in the `DONGLES`
   * environment variable.
   */
  readonly grant?: (devicesIds: readonly string[]) => Partial<DeviceGrant>;
  /** Returns the plugin's preferred devices. If absent, the kubelet chooses. */
  readonly prefer?: (available: readonly string[], count: number) => readonly string[];
}

export interface DonglePlugin {
  readonly calls: readonly { readonly rpc: string; readonly devicesIds: readonly string[] }[];
  register(): Promise<void>;
  setHealth(health: Readonly<Record<string, boolean>>): void;
  stop(): Promise<void>;
}

/** Starts a device plugin for tests. */
export async function startDonglePlugin(options: DonglePluginOptions): Promise<DonglePlugin> {
  const { folder, resource, grant = (ids) => ({ envs: { DONGLES: ids.join(',') } }), prefer } = options;
  const endpoint = `${resource.replace('/', '-')}.sock`;
  const pluginOptions = { preStartRequired: true, getPreferredAllocationAvailable: prefer !== undefined };
  let health: Readonly<Record<string, boolean>> = Object.fromEntries(options.devices.map((id) => [id, true]));
  const watchers = new Set<() => void>();
  const calls: DonglePlugin['calls'][number][] = [];
  const server = new GrpcServer();
  server.addService(pluginService(), {
    unary: {
      GetDevicePluginOptions: () => pluginOptions,
      GetPreferredAllocation: ({ containerRequests }: PreferredRequest) => ({
        containerResponses: containerRequests.map(({ availableDeviceIDs, allocationSize }) => ({
          deviceIDs: prefer?.(availableDeviceIDs, allocationSize) ?? [],
        })),
      }),
      Allocate: ({ containerRequests }: { containerRequests: { devicesIds: string[] }[] }) => ({
        containerResponses: containerRequests.map(({ devicesIds }) => {
          calls.push({ rpc: 'Allocate', devicesIds });
          return grant(devicesIds);
        }),
      }),
      PreStartContainer: ({ devicesIds }: { devicesIds: string[] }) => {
        calls.push({ rpc: 'PreStartContainer', devicesIds });
        return {};
      },
    },
    serverStream: {
      async ListAndWatch(_: object, stream: ServerStream<unknown, object>) {
        const send = () =>
          stream.write({
            devices: Object.entries(health).map(([ID, isHealthy]) => ({
              ID,
              health: isHealthy ? 'Healthy' : 'Unhealthy',
            })),
          });
        watchers.add(send);
        send();
        await new Promise((resolve) => stream.signal.addEventListener('abort', resolve, { once: true }));
        watchers.delete(send);
      },
    },
  });
  await eventually('the kubelet serves plugins', () => existsSync(join(folder, 'kubelet.sock')));
  await rm(join(folder, endpoint), { force: true });
  const listener = await serveSocket(server, join(folder, endpoint));
  return {
    calls,
    async register() {
      const kubelet = new Channel(`unix://${join(folder, 'kubelet.sock')}`);
      const request = { version: API_VERSION, endpoint, resourceName: resource, options: pluginOptions };
      try {
        await kubelet.unary(registrationService(), 'Register', request, { timeoutMs: 10_000 });
      } finally {
        kubelet.close();
      }
    },
    setHealth(next) {
      health = next;
      for (const send of watchers) send();
    },
    async stop() {
      listener.close();
      await server.stop(0);
    },
  };
}

interface PreferredRequest {
  readonly containerRequests: readonly {
    readonly availableDeviceIDs: readonly string[];
    readonly allocationSize: number;
  }[];
}
