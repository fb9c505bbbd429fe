import { isStatus, ResourceSlice } from '@kubelab/api';
import type { KubeletContext } from '../../context.ts';
import { repeat } from '../../loops.ts';
import type { DraDriver } from './dra-driver.ts';

const CHECK_INTERVAL_MS = 5_000;
/** A driver that is upgraded or restarted within this time keeps its ResourceSlices. */
const GRACE_PERIOD_MS = 30_000;

/**
 * Deletes a DRA driver's ResourceSlices for this node once the driver no longer runs. Otherwise pods could be
 * scheduled to devices that cannot be prepared.
 */
export function deleteStaleSlices(
  { client, clock, log, nodeName }: Pick<KubeletContext, 'client' | 'clock' | 'log' | 'nodeName'>,
  drivers: () => readonly Pick<DraDriver, 'name' | 'isReachable'>[],
  /** The names of drivers that have registered since the last check, even if they have since stopped. */
  registered: Set<string>,
  signal: AbortSignal,
): Promise<void> {
  const onThisNode = `spec.nodeName=${nodeName}`;
  const lastSeenMs = new Map<string, number>();
  let hasListed = false;

  async function check(): Promise<void> {
    for (const name of registered) lastSeenMs.set(name, clock.monotonic());
    registered.clear();
    for (const driver of drivers())
      if (await driver.isReachable()) lastSeenMs.set(driver.name, clock.monotonic());
    if (!hasListed) {
      // List the existing slices, because a driver may have been removed while the kubelet was down.
      const { items } = await client.list(ResourceSlice, { fieldSelector: onThisNode });
      for (const { spec } of items) lastSeenMs.set(spec.driver, clock.monotonic());
      hasListed = true;
    }
    for (const [driver, seenMs] of lastSeenMs) {
      if (clock.monotonic() - seenMs <= GRACE_PERIOD_MS) continue;
      await client.deleteCollection(ResourceSlice, { fieldSelector: `${onThisNode},spec.driver=${driver}` });
      lastSeenMs.delete(driver);
      log.info('deleted the ResourceSlices of a driver that is not running', { driver });
    }
  }

  return repeat({ clock, intervalMs: CHECK_INTERVAL_MS, signal }, check, (err) => {
    // An API server without resource.k8s.io/v1 has no slices.
    if (isStatus(err, 'NotFound')) hasListed = true;
    else log.warn('cannot check for stale ResourceSlices', { err });
  });
}
