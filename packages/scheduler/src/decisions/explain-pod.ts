import type { PlacementTable } from '@kubelab/api/placement';
import type { SchedulerState } from '../state.ts';
import { explainDecision } from './explain.ts';
import { whyUntried } from './obstacles.ts';

/**
 * Builds a pod's placement table. For a scheduled pod, it shows how the node was chosen. For a pending pod,
 * it shows each plugin's current verdict for each node.
 */
export function explainPod(state: SchedulerState, key: string): PlacementTable | undefined {
  const pod = state.pods.get(key);
  const waiting = pod?.spec.nodeName ? undefined : pod;
  const untried = waiting && whyUntried(waiting, state.profileOf(waiting) !== undefined);
  if (waiting !== undefined && untried !== undefined)
    return {
      pod: key,
      time: waiting.metadata.creationTimestamp,
      isUntried: true,
      nodes: [],
      advice: [untried],
    };

  const decision = state.decisions.get(key);
  const profile = decision && state.profileOf(decision.info.pod);
  if (decision === undefined || profile === undefined) return undefined;
  // The decision may be about an earlier pod with this name.
  if (pod !== undefined && pod.metadata.uid !== decision.info.pod.metadata.uid) return undefined;

  const table = explainDecision(decision, profile, state.cluster());
  if (waiting === undefined || table.node === undefined || !state.preparing.has(key)) return table;
  const advice = `${table.node} is chosen. The pod waits until its volumes and devices are ready there.`;
  return { ...table, node: undefined, advice: [advice] };
}
