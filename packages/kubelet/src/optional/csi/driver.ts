import { loadProto } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';

/** A client for the Node service of one CSI driver, connected through the driver's socket. */
export interface CsiDriver {
  readonly name: string;
  readonly nodeId: string;
  /** How many volumes can be attached to the node. It may change, for example with its network cards. */
  volumesMax: number | undefined;
  readonly topology: Readonly<Record<string, string>>;
  /** Whether volumes are staged once for the node before they are published to each pod. */
  readonly stages: boolean;
  /**
   * Whether the driver distinguishes between single-writer and multi-writer access to a volume on one node.
   */
  readonly knowsSingleWriter: boolean;
  /** Whether the driver reports volume usage. */
  readonly hasStats: boolean;
  /** Whether the driver can expand the file system of a mounted volume. */
  readonly expands: boolean;
  call<Response = unknown>(rpc: NodeCall, request: object): Promise<Response>;
  close(): void;
}

export type NodeCall =
  | 'NodeGetInfo'
  | 'NodeStageVolume'
  | 'NodeUnstageVolume'
  | 'NodePublishVolume'
  | 'NodeUnpublishVolume'
  | 'NodeGetVolumeStats'
  | 'NodeExpandVolume';

const ANSWER_MS = 15_000;
/** Timeout for staging and publishing, because formatting a disk takes long. */
const MOUNT_MS = 120_000;
const STAGES = 1;
const HAS_STATS = 2;
const EXPANDS = 3;
const SINGLE_WRITER = 5;

interface NodeInfo {
  readonly nodeId: string;
  readonly maxVolumesPerNode: number | bigint;
  readonly accessibleTopology: { readonly segments: Readonly<Record<string, string>> } | null;
}

interface Capabilities {
  readonly capabilities: readonly { readonly rpc: { readonly type: number } | null }[];
}

/** Asks the driver for its volume limit again. */
export async function refreshLimit(driver: CsiDriver): Promise<void> {
  driver.volumesMax = Number((await driver.call<NodeInfo>('NodeGetInfo', {})).maxVolumesPerNode) || undefined;
}

/** Connects to a driver, and calls `NodeGetInfo` and `NodeGetCapabilities`. */
export async function connectDriver(name: string, socket: string): Promise<CsiDriver> {
  const node = loadProto('csi').service('csi.v1.Node');
  const channel = new Channel(`unix://${socket}`, { keepaliveTimeMs: 0 });
  try {
    const options = { timeoutMs: ANSWER_MS };
    const info = await channel.unary<NodeInfo>(node, 'NodeGetInfo', {}, options);
    const { capabilities } = await channel.unary<Capabilities>(node, 'NodeGetCapabilities', {}, options);
    const has = (wanted: number) => capabilities.some(({ rpc }) => rpc?.type === wanted);
    return {
      name,
      nodeId: info.nodeId,
      volumesMax: Number(info.maxVolumesPerNode) || undefined,
      topology: info.accessibleTopology?.segments ?? {},
      stages: has(STAGES),
      knowsSingleWriter: has(SINGLE_WRITER),
      hasStats: has(HAS_STATS),
      expands: has(EXPANDS),
      call: (rpc, request) => channel.unary(node, rpc, request, { timeoutMs: MOUNT_MS }),
      close: () => channel.close(),
    };
  } catch (error) {
    channel.close();
    throw error;
  }
}
