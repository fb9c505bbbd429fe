/**
 * Pod garbage collector — deletes pods whose node no longer exists, terminating pods that were never
 * scheduled, and pods that finished long ago.
 * Reads: pods, nodes (cache; a missing node is confirmed with the API server).
 * Writes: pods/status, pod deletions with no grace period.
 * Invariants
 *   PGC-1  a pod only counts as orphaned if the API server itself has confirmed that its node does not exist
 */
import {
  ignoring,
  isMemberPod,
  isPodTerminal,
  isStatus,
  Node,
  Pod,
  type PodCondition,
  setCondition,
} from '@kubelab/api';
import type { ControllerDeps, ControllerSpec } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import type { ControllerManagerFlags } from '../flags.ts';
import { indexByNode } from '../shared/node-index.ts';
import { refOf, type Cached } from '../shared/objects.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { patchSeen } from '../shared/writes.ts';
import { type Collectable, collectablePods } from './plan.ts';

const SWEEP = 'sweep';
const SWEEP_PERIOD_MS = 20_000;

export function podGcController(
  { client, informers, clock }: ControllerDeps,
  flags: Pick<ControllerManagerFlags, 'terminated-pod-gc-threshold' | 'orphaned-pod-quarantine'>,
): ControllerSpec {
  const quarantineMs = flags['orphaned-pod-quarantine'];
  const pods = informers.of(Pod);
  const nodes = informers.of(Node);
  const missingSinceMs = new Map<string, number>();
  const podsOn = indexByNode(pods);

  return {
    name: 'pod-garbage-collector',
    workers: 1,
    watch(enqueue) {
      enqueue(SWEEP);
      nodes.addHandler({
        onDelete: ({ metadata: { name } }) => podsOn(name).length > 0 && enqueue(SWEEP),
      });
    },
    async reconcile() {
      const lostNodes = await findLostNodes();
      const found = collectablePods({
        pods: pods.list(),
        nodes: new Map(nodes.list().map((node) => [node.metadata.name, node])),
        lostNodes,
        terminatedThreshold: flags['terminated-pod-gc-threshold'],
      });
      await allOrThrow(found.map(collect));
      return { requeueAfterMs: Math.min(SWEEP_PERIOD_MS, msUntilLost()) };
    },
  };

  async function findLostNodes(): Promise<Set<string>> {
    const nowMs = clock.monotonic();
    const placed = pods.list().filter((pod) => !isMemberPod(pod));
    const named = new Set(placed.map(({ spec }) => spec.nodeName ?? ''));
    for (const name of missingSinceMs.keys()) {
      if (!named.has(name) || nodes.get(name) !== undefined) missingSinceMs.delete(name);
    }
    const lost = new Set<string>();
    for (const name of named) {
      if (name === '' || nodes.get(name) !== undefined) continue;
      const sinceMs = missingSinceMs.getOrInsert(name, nowMs);
      if (nowMs - sinceMs >= quarantineMs && (await isGone(name))) lost.add(name);
    }
    return lost;
  }

  async function isGone(name: string): Promise<boolean> {
    return (await client.get(Node, { name }).catch(ignoring('NotFound'))) === undefined; // PGC-1
  }

  function msUntilLost(): number {
    const nowMs = clock.monotonic();
    const waits = [...missingSinceMs.values()].map((sinceMs) => sinceMs + quarantineMs - nowMs);
    return Math.max(1, Math.min(Number.POSITIVE_INFINITY, ...waits.filter((ms) => ms > 0)));
  }

  /**
   * Writes the reason to the status first, so that a controller that counts failures (a Job) sees a failed
   * pod instead of a missing one.
   */
  async function collect({ pod, disruption }: Collectable): Promise<void> {
    try {
      if (!isPodTerminal(pod)) {
        const observedGeneration = pod.metadata.generation;
        const target = { type: 'DisruptionTarget', status: 'True', observedGeneration, ...disruption };
        const conditions =
          disruption === undefined
            ? undefined
            : setCondition<Cached<PodCondition>>(pod.status?.conditions, target, rfc3339(clock.now()));
        await patchSeen(client, Pod, pod, { status: { phase: 'Failed', observedGeneration, conditions } });
      }
      await client.delete(Pod, refOf(pod), {
        gracePeriodSeconds: 0,
        preconditions: { uid: pod.metadata.uid },
      });
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
    }
  }
}
