/**
 * Devices for containers. `device-manager.ts` allocates devices from device plugins (`device-plugin.ts`); no
 * component other than the kubelet is involved in this. `claim-manager.ts` asks DRA drivers (`dra-driver.ts`)
 * to prepare the devices of a pod's claims. `cdi.ts` reads what a device adds to a container, and
 * `pod-resources.ts` tells monitoring agents which pod has which device.
 *
 * The rest of the feature is in `optional/devices/` in `apiserver`, `scheduler` and `controller-manager`. The
 * API kinds are in `api/src/kinds/resource/`.
 */
import { join } from 'node:path';
import type { PodStatus, ResourceStatus } from '@kubelab/api';
import type { ContainerSpec, PodObject } from '../../core/types.ts';
import { PluginSet } from '../../plugins/plugin-set.ts';
import { allocationRefusal, type OptionalPart, type PartContext } from '../part.ts';
import { grantedOptions } from './cdi.ts';
import { ClaimManager } from './claim-manager.ts';
import { DeviceManager } from './device-manager.ts';
import { connectDraDriver, type DraDriver } from './dra-driver.ts';
import { servePodResources } from './pod-resources.ts';
import { deleteStaleSlices } from './stale-slices.ts';

export function createPart(context: PartContext): OptionalPart {
  const { client, clock, folder, log, parts, reporter, workers } = context;
  // Resync all pods, because their statuses include the health of their devices.
  const onHealth = () => workers.kickAll();
  const devices = new DeviceManager({
    folder: join(folder, 'device-plugins'),
    clock,
    log,
    onDevices() {
      reporter.report();
      onHealth();
    },
    isActive: (uid) => workers.isActive(uid),
  });
  reporter.include(() => ({ devices: devices.counts() }));
  const registered = new Set<string>();
  const drivers = new PluginSet<DraDriver>({
    connect(name, socket, versions) {
      registered.add(name);
      return connectDraDriver(name, socket, versions, { clock, onHealth });
    },
  });
  const stateFile = join(folder, 'dra_manager_state');
  const claims = new ClaimManager({ client, clock, stateFile, driver: (name) => drivers.get(name) });

  return {
    async start(signal) {
      await devices
        .start(signal)
        .catch((err: unknown) => log.warn('device plugins cannot register', { err }));
      const cpus = parts.find(({ assignableCpus }) => assignableCpus !== undefined);
      const shown = {
        folder: join(folder, 'pod-resources'),
        devices,
        claims,
        cpus,
        pods: () => workers.admitted(),
      };
      await servePodResources(shown, signal).catch((err: unknown) =>
        log.warn('failed to serve the pod resources API', { err }),
      );
    },
    run: (signal) => deleteStaleSlices(context, () => drivers.list(), registered, signal),
    drivers: ['DRAPlugin', drivers],
    servedResources: () => [...devices.counts().keys()],
    admit: (pod) => devices.allocate(pod).then(() => undefined, allocationRefusal),
    prepareClaims: (pod) => claims.prepare(pod),
    grant: async (pod, container) =>
      grantedOptions([
        ...(await devices.prepare(pod, container.name)),
        ...(await claims.grants(pod, container)),
      ]),
    completeStatus: (status, pod) => withDeviceHealth(status, pod, [devices, claims]),
    release: (podUid) => claims.release(podUid),
    podUids: () => claims.podUids(),
  };
}

/** A source of devices for containers: device plugins or DRA drivers. */
interface DeviceSource {
  healthOf(pod: PodObject, container: ContainerSpec): readonly ResourceStatus[];
}

/** Adds the health of each container's devices to the pod's status. */
function withDeviceHealth(status: PodStatus, pod: PodObject, sources: readonly DeviceSource[]): PodStatus {
  const healthOf = (name: string) => {
    const spec = pod.spec.containers.find((container) => container.name === name);
    return spec === undefined ? [] : sources.flatMap((source) => source.healthOf(pod, spec));
  };
  const containerStatuses = status.containerStatuses?.map((one) => {
    const allocatedResourcesStatus = healthOf(one.name);
    return allocatedResourcesStatus.length === 0 ? one : { ...one, allocatedResourcesStatus };
  });
  return containerStatuses === undefined ? status : { ...status, containerStatuses };
}
