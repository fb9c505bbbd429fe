/**
 * Says for how long a node may send no heartbeat. Kubernetes uses a constant, which `fixedGrace` returns.
 * kubelab replaces it with optional/adaptive-grace/, which you can skip.
 *
 * In Kubernetes: `nodeMonitorGracePeriod` in pkg/controller/nodelifecycle/node_lifecycle_controller.go.
 */

export interface GracePolicy {
  graceOf(node: string, nowMs: number): Grace;

  // The rest is only for a policy that adapts.
  /** Called before the heartbeat is recorded. */
  onHeartbeat?(node: string, nowMs: number): void;
  /** This process had no contact with the API server for `gapMs`. */
  onContactGap?(gapMs: number): void;
  /** The API server took `tookMs` to answer a request. */
  onRequest?(tookMs: number, nowMs: number): void;
  /** Returns the text of the annotation that tells users about longer grace periods, if there are any. */
  annotation?(nowMs: number): string | undefined;
}

export interface Grace {
  /** The grace period: after this long without a heartbeat, the node's Ready condition becomes Unknown. */
  readonly graceMs: number;
  /** A node whose last heartbeat is no older than this is certainly alive. */
  readonly onTimeMs: number;
  /** If no node at all sends a heartbeat for longer than this, the whole cluster had an outage. */
  readonly outageMs: number;
}

/** `configuredMs` is the value of `--node-monitor-grace-period`. */
export type MakeGracePolicy = (configuredMs: number, nowMs: number, seen: SeenHeartbeats) => GracePolicy;

export const fixedGrace: MakeGracePolicy = (graceMs) => ({
  graceOf: () => ({ graceMs, onTimeMs: graceMs / 2, outageMs: graceMs / 2 }),
});

/** What heartbeats.ts has recorded. */
export interface SeenHeartbeats {
  readonly nodes: ReadonlyMap<string, Readonly<LastHeartbeat>>;
  msSinceOutage(nowMs: number): number;
}

export interface LastHeartbeat {
  /** When this process saw the node's last heartbeat or, before the first one, the node itself. */
  lastMs: number;
  /** False until this process has seen a heartbeat of the node. */
  isKnownAlive: boolean;
}
