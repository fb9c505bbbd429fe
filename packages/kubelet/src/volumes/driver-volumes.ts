import type { PodObject, VolumeSpec } from '../core/types.ts';
import type { BoundClaim } from './claims.ts';
import { VolumeError } from './volume-error.ts';
import type { UsageFigures } from './volume-usage.ts';

/** Manages the volumes that CSI drivers provide. It is implemented in `optional/csi`. */
export interface DriverVolumes {
  /**
   * Sets up a CSI volume and returns its path. The volume is either inline, or belongs to the claim that is
   * passed as `bound`. Returns undefined if it is not a CSI volume. `wasMounted` is true if a container of
   * the pod has already had it.
   */
  setUp(
    pod: PodObject,
    volume: VolumeSpec,
    bound?: BoundClaim,
    wasMounted?: boolean,
  ): Promise<string | undefined>;
  /** Returns the volume's usage, or undefined if no driver reports it. */
  usage(podUid: string, volume: string): Promise<UsageFigures | undefined>;
  podUids(): Promise<readonly string[]>;
  tearDown(podUid: string): Promise<void>;
}

export function missingDriver(name: string): never {
  throw new VolumeError(`driver name ${name} not found in the list of registered CSI drivers`);
}
