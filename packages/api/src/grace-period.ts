/**
 * Tells clients when the node lifecycle controller waits longer than configured before it marks a node as
 * NotReady. Kubernetes has a fixed grace period, and so no API for this.
 */
import { attempt } from '@kubelab/component-base/errors';

/**
 * An annotation of the Lease kube-system/kube-controller-manager, with a JSON array of `LongerGracePeriod`.
 * It is absent while all nodes have the configured grace period.
 */
export const GRACE_PERIODS_ANNOTATION = 'kubelab.dev/longer-grace-periods';

export interface LongerGracePeriod {
  /** Absent if the entry applies to all nodes that have no entry of their own. */
  readonly node?: string | undefined;
  readonly graceMs: number;
  readonly configuredMs: number;
  /** A clause that can follow "because". */
  readonly reason: string;
}

interface AnnotatedLease {
  readonly metadata: {
    readonly name: string;
    readonly annotations?: Readonly<Record<string, string>> | undefined;
  };
}

/** Reads the grace periods from the Leases of the namespace kube-system. */
export function longerGracePeriods(leases: readonly AnnotatedLease[]): LongerGracePeriod[] {
  const lease = leases.find(({ metadata }) => metadata.name === 'kube-controller-manager');
  // Anyone who can edit the Lease can write the annotation, so malformed entries are ignored.
  const list: unknown = attempt(() =>
    JSON.parse(lease?.metadata.annotations?.[GRACE_PERIODS_ANNOTATION] ?? '[]'),
  );

  return (Array.isArray(list) ? list : []).flatMap((entry) => {
    const { node, graceMs, configuredMs, reason }: Record<string, unknown> = Object(entry);
    if (typeof graceMs !== 'number' || typeof configuredMs !== 'number' || typeof reason !== 'string')
      return [];
    return [{ node: typeof node === 'string' ? node : undefined, graceMs, configuredMs, reason }];
  });
}

/** Returns the node's grace period, or undefined if it has the configured one. */
export function longerGracePeriodOf(
  leases: readonly AnnotatedLease[],
  node: string,
): LongerGracePeriod | undefined {
  const periods = longerGracePeriods(leases);
  return periods.find((each) => each.node === node) ?? periods.find((each) => each.node === undefined);
}

export function describeGracePeriod({ node, graceMs, configuredMs, reason }: LongerGracePeriod): string {
  const seconds = (ms: number) => `${Number((ms / 1000).toFixed(1))} s`;
  const times = `${seconds(graceMs)} without a heartbeat instead of ${seconds(configuredMs)}`;
  return `${node ?? 'A node'} becomes NotReady after ${times}, because ${reason}`;
}
