/** Tables for workloads: counts, ages, and with `-o wide` their containers. */
import type { HorizontalPodAutoscaler, PodDisruptionBudget } from '../generated/types.ts';
import { ageOf } from '../kinds/shared/age.ts';
import { columns, type TablePrinter, UNSET } from '../kinds/shared/table.ts';
import { hpaTargets } from './hpa-targets.ts';

export const hpaPrinter: TablePrinter<HorizontalPodAutoscaler> = {
  columns: columns('Name', 'Reference', 'Targets', 'MinPods', 'MaxPods', 'Replicas', 'Age'),
  cells: (hpa, nowMs) => [
    hpa.metadata.name,
    `${hpa.spec.scaleTargetRef.kind}/${hpa.spec.scaleTargetRef.name}`,
    hpaTargets(hpa),
    hpa.spec.minReplicas === undefined ? UNSET : String(hpa.spec.minReplicas),
    hpa.spec.maxReplicas,
    hpa.status?.currentReplicas ?? 0,
    ageOf(hpa.metadata.creationTimestamp, nowMs),
  ],
};

export const podDisruptionBudgetPrinter: TablePrinter<PodDisruptionBudget> = {
  columns: columns('Name', 'Min Available', 'Max Unavailable', 'Allowed Disruptions:integer', 'Age'),
  cells: ({ metadata, spec, status }, nowMs) => [
    metadata.name,
    String(spec?.minAvailable ?? 'N/A'),
    String(spec?.maxUnavailable ?? 'N/A'),
    status?.disruptionsAllowed ?? 0,
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};
