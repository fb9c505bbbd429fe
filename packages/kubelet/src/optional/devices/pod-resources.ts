import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { GrpcServer, loadProto, RpcError, StatusCode } from '@kubelab/rpc';
import { type ContainerSpec, podContainers, type PodObject } from '../../core/types.ts';
import type { OptionalPart } from '../part.ts';
import type { ClaimManager } from './claim-manager.ts';
import type { DeviceManager } from './device-manager.ts';
import { serveSocket } from '../../plugins/serve-socket.ts';

export interface PodResourcesOptions {
  /** `/var/lib/kubelet/pod-resources`, which monitoring agents mount. */
  readonly folder: string;
  readonly devices: DeviceManager;
  readonly claims: ClaimManager;
  /** The CPU manager, which assigns exclusive CPUs. */
  readonly cpus: OptionalPart | undefined;
  /** Pods that were admitted and have not terminated. */
  pods(): readonly PodObject[];
}

export const podResourcesService = () => loadProto('pod-resources').service('v1.PodResourcesLister');
const SOCKET = 'kubelet.sock';

/**
 * Serves the pod resources API, which lists the devices assigned to this node's containers. Any pod that can
 * mount the socket's folder can call this API.
 */
export async function servePodResources(options: PodResourcesOptions, signal: AbortSignal): Promise<void> {
  const { folder, devices, claims, cpus } = options;
  const containerOf = async (pod: PodObject, spec: ContainerSpec) => ({
    name: spec.name,
    devices: devices.devicesOf(pod.metadata.uid, spec.name),
    cpuIds: cpus?.cpusOf?.(pod.metadata.uid, spec.name) ?? [],
    dynamicResources: await claims.resourcesOf(pod, spec),
  });
  const resourcesOf = async (pod: PodObject) => {
    const lasting = podContainers(pod).filter(({ kind }) => kind === 'sidecar' || kind === 'regular');
    const containers = await Promise.all(lasting.map(({ spec }) => containerOf(pod, spec)));
    return { name: pod.metadata.name, namespace: pod.metadata.namespace, containers };
  };
  const server = new GrpcServer();
  server.addService(podResourcesService(), {
    unary: {
      List: async () => ({ podResources: await Promise.all(options.pods().map(resourcesOf)) }),
      GetAllocatableResources: () => ({
        devices: devices.healthyDevices(),
        cpuIds: cpus?.assignableCpus ?? [],
      }),
      Get: async ({ podName, podNamespace }: { readonly podName: string; readonly podNamespace: string }) => {
        const pod = options
          .pods()
          .find(({ metadata }) => metadata.name === podName && metadata.namespace === podNamespace);
        if (pod === undefined)
          throw new RpcError(StatusCode.NOT_FOUND, `pod ${podName} in namespace ${podNamespace} not found`);
        return { podResources: await resourcesOf(pod) };
      },
    },
  });
  await mkdir(folder, { recursive: true, mode: 0o750 });
  const socket = join(folder, SOCKET);
  await rm(socket, { force: true });
  const listener = await serveSocket(server, socket);
  const stop = () => {
    listener.close();
    void server.stop(0);
  };
  signal.addEventListener('abort', stop, { once: true });
}
