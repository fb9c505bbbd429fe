import { probeDocker, probeNetns } from '@kubelab/cli';
import { findBusybox } from '../../tests/support/test-image.ts';

export type DriverName = 'docker' | 'netns' | 'hollow';

/** Maps each driver to the reason why it does not work on this machine, or to undefined if it works. */
export async function driversHere(): Promise<Map<DriverName, string | undefined>> {
  const [netns, docker] = [await probeNetns(), await probeDocker()];
  return new Map<DriverName, string | undefined>([
    ['netns', netns.ok ? undefined : netns.why],
    ['docker', docker.ok ? undefined : docker.why],
    ['hollow', undefined],
  ]);
}

/** Picks the driver for benchmarks that work in any lab, preferring a driver that runs real containers. */
export function bestDriver(drivers: ReadonlyMap<DriverName, string | undefined>): DriverName {
  return realDriver(drivers) ?? 'hollow';
}

/**
 * Returns a working driver that runs real containers. Returns undefined if there is no such driver, or if
 * BusyBox is missing, because the test image needs it.
 */
export function realDriver(drivers: ReadonlyMap<DriverName, string | undefined>): DriverName | undefined {
  if (findBusybox() === undefined) return undefined;
  return (['netns', 'docker'] as const).find((name) => drivers.has(name) && drivers.get(name) === undefined);
}
