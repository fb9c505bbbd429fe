import { join } from 'node:path';
import { ensureCsiNode, writeCsiNode } from './optional/csi/csi-node.ts';
import { CsiVolumes } from './optional/csi/csi-volumes.ts';
import { connectDriver, type CsiDriver } from './optional/csi/driver.ts';
import { PluginRegistry } from './plugins/plugin-registry.ts';
import { PluginSet, type RegisteredPlugin } from './plugins/plugin-set.ts';
import type { NodeObject, PodObject } from './core/types.ts';
import { ClaimManager } from './optional/devices/claim-manager.ts';
import { DeviceManager } from './optional/devices/device-manager.ts';
import { connectDraDriver, type DraDriver } from './optional/devices/dra-driver.ts';
import { servePodResources } from './optional/devices/pod-resources.ts';
import type { KubeletOptions } from './options.ts';
import type { TokenManager } from './volumes/token-manager.ts';

interface PluginEvents {
  /** The node's devices or its CSI drivers have changed. */
  readonly onDrivers: () => void;
  /** The health of a device has changed, which the statuses of pods tell. */
  readonly onHealth: () => void;
  readonly isActive: (podUid: string) => boolean;
}

/** What others add to a node: device plugins, drivers for dynamic resource allocation (DRA), and CSI drivers. */
export interface Plugins {
  readonly devices: DeviceManager;
  readonly claims: ClaimManager;
  readonly csi: CsiVolumes;
  /** Lets device plugins register, and tells monitoring agents which pod has which device. */
  startDevices(pods: () => readonly PodObject[], signal: AbortSignal): Promise<void>;
  /** Lets DRA and CSI drivers register. */
  startDrivers(signal: AbortSignal): Promise<void>;
  /** Writes the CSINode of a Node that has none yet. */
  publishNode(node: NodeObject): Promise<void>;
}

/** Undefined if the node has no folder for sockets of plugins. */
export function createPlugins(
  options: KubeletOptions,
  tokens: TokenManager,
  events: PluginEvents,
): Plugins | undefined {
  const { client, clock, log, nodeName, pluginDir, topology } = options;
  if (pluginDir === undefined) return undefined;
  const csiDrivers = new PluginSet<CsiDriver>({
    connect: connectDriver,
    onChange: (drivers) => writeCsiNode(client, nodeName, drivers),
  });
  const draDrivers = new PluginSet<DraDriver>({
    connect: (name, socket, versions) =>
      connectDraDriver(name, socket, versions, { clock, onHealth: events.onHealth }),
  });
  const registry = new PluginRegistry({
    folder: join(pluginDir, 'plugins_registry'),
    clock,
    log,
    types: new Map<string, PluginSet<RegisteredPlugin>>([
      ['CSIPlugin', csiDrivers],
      ['DRAPlugin', draDrivers],
    ]),
  });
  const devices = new DeviceManager({
    folder: join(pluginDir, 'device-plugins'),
    clock,
    log,
    onDevices: () => {
      events.onDrivers();
      events.onHealth();
    },
    isActive: events.isActive,
  });
  const claims = new ClaimManager({
    client,
    clock,
    stateFile: join(pluginDir, 'dra_manager_state'),
    driver: (name) => draDrivers.get(name),
  });
  const csi = new CsiVolumes({
    client,
    clock,
    nodeName,
    tokens,
    rootDir: pluginDir,
    driver: (name) => csiDrivers.get(name),
    onChange: events.onDrivers,
  });
  /** The uid of the Node that has its CSINode. */
  let ownerOfCsiNode: string | undefined;

  return { devices, claims, csi, startDevices, startDrivers, publishNode };

  async function startDevices(pods: () => readonly PodObject[], signal: AbortSignal): Promise<void> {
    await devices.start(signal).catch((err: unknown) => log.warn('device plugins cannot register', { err }));
    const folder = join(pluginDir ?? '', 'pod-resources');
    await servePodResources({ folder, devices, claims, topology, pods }, signal).catch((err: unknown) =>
      log.warn('the pod resources API is not served', { err }),
    );
  }

  async function startDrivers(signal: AbortSignal): Promise<void> {
    await registry.start(signal).catch((err: unknown) => log.warn('drivers cannot register', { err }));
  }

  async function publishNode({ metadata }: NodeObject): Promise<void> {
    if (metadata.uid === ownerOfCsiNode) return;
    ownerOfCsiNode = metadata.uid;
    try {
      await ensureCsiNode(client, metadata, csiDrivers.list());
    } catch (err) {
      // The next change of the Node, its own heartbeats among them, is another chance.
      ownerOfCsiNode = undefined;
      log.warn('CSINode not written', { err });
    }
  }
}
