import { readState, writeState } from '../../files.ts';
import { type DeviceGrant, grantCodec } from './messages.ts';

/**
 * The devices of one resource that are assigned to a container, and the container options that the device
 * plugin returned for them.
 */
export interface Allocation {
  readonly podUid: string;
  readonly container: string;
  readonly resource: string;
  readonly deviceIds: readonly string[];
  readonly grant: DeviceGrant;
}

/**
 * The device checkpoint file. It uses upstream's format, because some tools read it to show which pod has
 * which device. Upstream's checksum is omitted.
 */
interface CheckpointFile {
  readonly Data: {
    readonly PodDeviceEntries:
      | readonly {
          readonly PodUID: string;
          readonly ContainerName: string;
          readonly ResourceName: string;
          /** Device IDs, keyed by NUMA node. */
          readonly DeviceIDs: Readonly<Record<string, readonly string[]>>;
          readonly AllocResp: string;
        }[]
      | null;
    readonly RegisteredDevices: Readonly<Record<string, readonly string[]>> | null;
  };
}

export interface Checkpoint {
  readonly allocations: readonly Allocation[];
  /** Device ids by resource. */
  readonly registered: Readonly<Record<string, readonly string[]>>;
}

export async function writeCheckpoint(path: string, { allocations, registered }: Checkpoint): Promise<void> {
  const file: CheckpointFile = {
    Data: {
      PodDeviceEntries: allocations.map((allocation) => ({
        PodUID: allocation.podUid,
        ContainerName: allocation.container,
        ResourceName: allocation.resource,
        DeviceIDs: { '-1': allocation.deviceIds },
        AllocResp: grantCodec().encode(allocation.grant).toString('base64'),
      })),
      RegisteredDevices: registered,
    },
  };
  await writeState(path, JSON.stringify(file));
}

/** Returns an empty checkpoint if there is no file yet. Throws if the file cannot be read. */
export async function readCheckpoint(path: string): Promise<Checkpoint> {
  const text = await readState(path);
  if (text === undefined) return { allocations: [], registered: {} };
  const { Data: data } = JSON.parse(text) as CheckpointFile;
  return {
    allocations: (data.PodDeviceEntries ?? []).map((entry) => ({
      podUid: entry.PodUID,
      container: entry.ContainerName,
      resource: entry.ResourceName,
      deviceIds: Object.values(entry.DeviceIDs).flat(),
      grant: grantCodec().decode(Buffer.from(entry.AllocResp, 'base64')),
    })),
    registered: data.RegisteredDevices ?? {},
  };
}
