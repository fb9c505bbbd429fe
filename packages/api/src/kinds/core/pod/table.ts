/** The table printer for pods. */
import type { Pod } from '../../../generated/types.ts';
import { isConditionTrue } from '../../../helpers/conditions.ts';
import { type PodSummary, summarizePod } from '../../../helpers/pod-status.ts';
import { humanDuration } from '../../shared/age.ts';
import { type Cell, NONE, type RowCondition, type TablePrinter, withNameAndAge } from '../../shared/table.ts';

export const podPrinter: TablePrinter<Pod> = {
  ...withNameAndAge<Pod>(
    ['Name', 'Ready', 'Status', 'Restarts', 'Age', '|IP', '|Node', '|Nominated Node', '|Readiness Gates'],
    (pod, nowMs) => {
      const summary = summarizePod(pod);
      return [
        `${summary.readyCount}/${summary.containerCount}`,
        summary.reason,
        restartsText(summary, nowMs),
        pod.status?.podIPs?.[0]?.ip || pod.status?.podIP || NONE,
        pod.spec.nodeName || NONE,
        pod.status?.nominatedNodeName || NONE,
        readinessGates(pod),
      ];
    },
  ),
  conditions: completion,
};

function restartsText({ restartCount, lastRestartMs }: PodSummary, nowMs: number): Cell {
  if (restartCount === 0 || lastRestartMs === undefined) return String(restartCount);
  return `${restartCount} (${humanDuration(nowMs - lastRestartMs)} ago)`;
}

function readinessGates(pod: Pod): string {
  const gates = pod.spec.readinessGates ?? [];
  if (gates.length === 0) return NONE;
  const open = gates.filter((gate) => isConditionTrue(pod.status?.conditions, gate.conditionType));
  return `${open.length}/${gates.length}`;
}

function completion({ status }: Pod): RowCondition[] {
  if (status?.phase !== 'Succeeded' && status?.phase !== 'Failed') return [];
  const message = status.phase === 'Succeeded' ? 'The pod has completed successfully.' : 'The pod failed.';
  return [{ type: 'Completed', status: 'True', reason: status.phase, message }];
}
