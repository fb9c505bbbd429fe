import { mkdir, readdir, rm } from 'node:fs/promises';
import type { Server } from 'node:net';
import { basename, join } from 'node:path';
import type { ResourceStatus } from '@kubelab/api';
import { errorMessage, type Timer } from '@kubelab/component-base';
import { GrpcServer, RpcError, StatusCode } from '@kubelab/rpc';
import { Semaphore } from '@kubelab/component-base/semaphore';
import type { KubeletContext } from '../../context.ts';
import { chooseDevices, type DeviceDemand, deviceDemands, freeDevices } from './core/choose-devices.ts';
import { isExtendedResource } from '../../core/node-status.ts';
import type { ContainerSpec, PodObject } from '../../core/types.ts';
import { type Allocation, readCheckpoint, writeCheckpoint } from './checkpoint.ts';
import { DevicePlugin } from './device-plugin.ts';
import { serveSocket } from '../../plugins/serve-socket.ts';
import {
  API_VERSION,
  type DeviceGrant,
  type RegisterRequest,
  registrationService,
  type ShownDevice,
} from './messages.ts';

export interface DeviceManagerOptions extends Pick<KubeletContext, 'clock' | 'log'> {
  /** `/var/lib/kubelet/device-plugins`, where plugins find the kubelet's socket and create their own. */
  readonly folder: string;
  /** Called when the set of devices has changed. */
  onDevices(): void;
  /** False once the pod with this uid has terminated, so that its devices can be reassigned. */
  isActive(podUid: string): boolean;
}

const SOCKET = 'kubelet.sock';
const CHECKPOINT = 'kubelet_internal_checkpoint';
/** How long a plugin may be disconnected before its devices are removed from the node's capacity. */
const ABSENCE_MS = 5 * 60_000;
const NO_OPTIONS = { preStartRequired: false, getPreferredAllocationAvailable: false };

/** The total number of devices of a resource, and the number of healthy ones. */
export interface DeviceCount {
  readonly capacity: number;
  readonly allocatable: number;
}

/**
 * Serves device plugins, and tracks which device is assigned to which container.
 * Invariants
 *   DEV-1  a device is given to one container at a time, even across a restart of the kubelet
 */
export class DeviceManager {
  readonly #options: DeviceManagerOptions;
  readonly #checkpoint: string;
  /**
   * The plugin for each resource. The value is undefined after a kubelet restart, until the plugin registers
   * again.
   */
  readonly #plugins = new Map<string, DevicePlugin | undefined>();
  readonly #absences = new Map<string, Timer>();
  /** Free devices are assigned to one pod at a time. */
  readonly #choosing = new Semaphore(1);
  #allocations: readonly Allocation[] = [];

  constructor(options: DeviceManagerOptions) {
    this.#options = options;
    this.#checkpoint = join(options.folder, CHECKPOINT);
  }

  /** Loads the allocations of an earlier kubelet process, and lets plugins register. */
  async start(signal: AbortSignal): Promise<void> {
    const { folder, log } = this.#options;
    await mkdir(folder, { recursive: true, mode: 0o750 });
    try {
      const { allocations, registered } = await readCheckpoint(this.#checkpoint);
      this.#allocations = allocations;
      for (const resource of Object.keys(registered)) this.#plugins.set(resource, undefined);
    } catch (error) {
      log.warn('failed to read the device checkpoint', { err: errorMessage(error) });
    }
    // Remove the old sockets. Plugins watch this folder, and register again when the kubelet creates its new
    // socket.
    for (const entry of await readdir(folder, { withFileTypes: true }))
      if (entry.isSocket()) await rm(join(folder, entry.name), { force: true });
    const server = new GrpcServer();
    server.addService(registrationService(), {
      unary: { Register: (request: RegisterRequest) => this.#register(request) },
    });
    const listener = await serveSocket(server, join(folder, SOCKET));
    signal.addEventListener('abort', () => this.#stop(server, listener), { once: true });
  }

  #stop(server: GrpcServer, listener: Server): void {
    listener.close();
    for (const timer of this.#absences.values()) timer.cancel();
    for (const plugin of this.#plugins.values()) plugin?.close();
    void server.stop(0);
  }

  /** Returns the device counts for each resource that a plugin serves or has served. */
  counts(): ReadonlyMap<string, DeviceCount> {
    return new Map(
      [...this.#plugins].map(([resource, plugin]) => [
        resource,
        { capacity: plugin?.devices.size ?? 0, allocatable: plugin?.healthy.size ?? 0 },
      ]),
    );
  }

  /** Returns the devices that are assigned to a container. */
  devicesOf(podUid: string, container: string): readonly ShownDevice[] {
    return this.#allocationsOf(podUid, container).flatMap(({ resource, deviceIds }) =>
      deviceIds.flatMap(
        (id) => this.#plugins.get(resource)?.show(id) ?? [{ resourceName: resource, deviceIds: [id] }],
      ),
    );
  }

  healthOf({ metadata }: PodObject, { name }: ContainerSpec): readonly ResourceStatus[] {
    return this.#allocationsOf(metadata.uid, name).map(({ resource, deviceIds }) => ({
      name: resource,
      resources: deviceIds.map((id) => ({
        resourceID: id,
        health: this.#plugins.get(resource)?.healthOf(id) ?? 'Healthy',
      })),
    }));
  }

  /** Returns all healthy devices, whether they are assigned or not. */
  healthyDevices(): readonly ShownDevice[] {
    const plugins = [...this.#plugins.values()].filter((plugin) => plugin !== undefined);
    return plugins.flatMap((plugin) => [...plugin.healthy].flatMap((id) => plugin.show(id)));
  }

  /**
   * Assigns the requested devices to each container of the pod. If that is impossible, throws and assigns
   * none.
   */
  async allocate(pod: PodObject): Promise<void> {
    const demands = deviceDemands(pod, (resource) => this.#plugins.has(resource));
    const isMissing = (demand: DeviceDemand) => this.#find(pod.metadata.uid, demand) === undefined;
    if (!demands.some(isMissing)) return;
    await this.#choosing.run(async () => {
      const before = this.#allocations.filter(
        ({ podUid }) => podUid === pod.metadata.uid || this.#options.isActive(podUid),
      );
      this.#allocations = before;
      try {
        for (const demand of demands.filter(isMissing))
          await this.#allocateOne(pod.metadata.uid, demand, demands);
      } catch (error) {
        this.#allocations = before;
        throw error;
      }
      await this.#save();
    });
  }

  /**
   * Tells the device plugins that the container is about to start, and returns the settings that give the
   * container access to its devices.
   */
  async prepare(pod: PodObject, container: string): Promise<readonly DeviceGrant[]> {
    await this.allocate(pod); // a pod that was admitted before the plugin registered has no devices yet
    const own = this.#allocationsOf(pod.metadata.uid, container);
    for (const { resource, deviceIds } of own) await this.#plugins.get(resource)?.preStart(deviceIds);
    return own.map(({ grant }) => grant);
  }

  #find(podUid: string, { container, resource }: Pick<DeviceDemand, 'container' | 'resource'>) {
    return this.#allocationsOf(podUid, container).find((entry) => entry.resource === resource);
  }

  #allocationsOf(podUid: string, container: string): Allocation[] {
    return this.#allocations.filter((entry) => entry.podUid === podUid && entry.container === container);
  }

  async #allocateOne(podUid: string, demand: DeviceDemand, demands: readonly DeviceDemand[]): Promise<void> {
    const { resource, container, count } = demand;
    const plugin = this.#plugins.get(resource);
    const devicesOf = (isReusable: boolean) =>
      demands
        .filter((other) => other.resource === resource && other.isReusable === isReusable)
        .flatMap((other) => this.#find(podUid, other)?.deviceIds ?? []);
    const kept = new Set(devicesOf(false));
    const reusable = new Set(devicesOf(true).filter((id) => !kept.has(id)));
    const taken = new Set(
      this.#allocations.flatMap((entry) => (entry.resource === resource ? entry.deviceIds : [])),
    );
    const choice = { count, healthy: plugin?.healthy ?? new Set<string>(), taken, reusable };
    const first = chooseDevices(resource, choice); // DEV-1
    if (plugin === undefined) return;
    const reused = first.filter((id) => reusable.has(id));
    const preferred = await this.#preferred(plugin, freeDevices(choice), reused, count);
    const deviceIds = preferred ?? first;
    const grant = await plugin.allocate(deviceIds);
    this.#allocations = [...this.#allocations, { podUid, container, resource, deviceIds, grant }];
  }

  /**
   * Returns the devices that the plugin prefers. Returns undefined if it has no preference, or if its
   * preference cannot be satisfied.
   */
  async #preferred(
    plugin: DevicePlugin,
    free: readonly string[],
    reused: readonly string[],
    count: number,
  ): Promise<readonly string[] | undefined> {
    try {
      const preferred = new Set(await plugin.preferred(free, reused, count));
      const isPossible =
        preferred.size === count &&
        reused.every((id) => preferred.has(id)) &&
        [...preferred].every((id) => free.includes(id) || reused.includes(id));
      return isPossible ? [...preferred] : undefined;
    } catch (error) {
      this.#options.log.warn('failed to get the preferred allocation from a device plugin', {
        err: errorMessage(error),
      });
      return undefined;
    }
  }

  #register({ version, endpoint, resourceName, options }: RegisterRequest): object {
    const { log, folder } = this.#options;
    const refuse = (message: string) => {
      log.warn('failed to register a device plugin', { resource: resourceName, err: message });
      return new RpcError(StatusCode.INVALID_ARGUMENT, message);
    };
    if (version !== API_VERSION)
      throw refuse(
        `requested API version ${JSON.stringify(version)} is not supported by kubelet. Supported version is ["${API_VERSION}"]`,
      );
    if (!isExtendedResource(resourceName))
      throw refuse(`the ResourceName ${JSON.stringify(resourceName)} is invalid`);
    if (endpoint === '' || basename(endpoint) !== endpoint)
      throw refuse(`the endpoint ${JSON.stringify(endpoint)} is not the name of a socket in ${folder}`);
    const previous = this.#plugins.get(resourceName);
    const plugin: DevicePlugin = new DevicePlugin({
      resource: resourceName,
      socket: join(folder, endpoint),
      options: options ?? NO_OPTIONS,
      onDevices: () => this.#changed(),
      onEnd: () => this.#left(resourceName, plugin),
    });
    this.#plugins.set(resourceName, plugin);
    this.#absences.get(resourceName)?.cancel();
    previous?.close();
    log.info('device plugin registered', { resource: resourceName });
    return {};
  }

  #left(resource: string, plugin: DevicePlugin): void {
    if (this.#plugins.get(resource) !== plugin) return; // the plugin has registered again
    const { clock, log } = this.#options;
    log.info('device plugin disconnected', { resource });
    const forget = () => {
      if (this.#plugins.get(resource) !== plugin) return;
      this.#plugins.set(resource, undefined);
      this.#changed();
    };
    this.#absences.set(resource, clock.setTimer(ABSENCE_MS, forget));
    this.#changed();
  }

  #changed(): void {
    this.#options.onDevices();
    this.#save().catch((error: unknown) => {
      this.#options.log.warn('failed to write the device checkpoint', { err: errorMessage(error) });
    });
  }

  #save(): Promise<void> {
    const registered = [...this.#plugins].map(
      ([name, plugin]) => [name, [...(plugin?.devices ?? [])]] as const,
    );
    return writeCheckpoint(this.#checkpoint, {
      allocations: this.#allocations,
      registered: Object.fromEntries(registered),
    });
  }
}
