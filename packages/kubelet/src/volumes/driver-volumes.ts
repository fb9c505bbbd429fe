import type { PodObject, VolumeSpec } from '../core/types.ts';
import type { BoundClaim } from './claims.ts';
import { VolumeError } from './volume-error.ts';
import type { UsageFigures } from './volume-usage.ts';

/** The volumes that CSI drivers provide. The optional part `csi` implements this. */
export interface DriverVolumes {
  /** The path of an inline volume, or of the volume of the claim `bound`. Undefined if it is not a CSI volume. */
  setUp(pod: PodObject, volume: VolumeSpec, bound?: BoundClaim): Promise<string | undefined>;
  /** Undefined if no driver reports the volume's usage. */
  usage(podUid: string, volume: string): Promise<UsageFigures | undefined>;
  podUids(): Promise<readonly string[]>;
  tearDown(podUid: string): Promise<void>;
}

export function missingDriver(name: string): never {
  throw new VolumeError(`driver name ${name} not found in the list of registered CSI drivers`);
}
