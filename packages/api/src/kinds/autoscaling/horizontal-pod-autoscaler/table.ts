import type {
  HorizontalPodAutoscaler,
  MetricSpec,
  MetricStatus,
  MetricTarget,
  MetricValueStatus,
} from '../../../generated/types.ts';
import { NONE, type TablePrinter, UNKNOWN, UNSET, withNameAndAge } from '../../shared/table.ts';
import { sourceFieldOf } from './validation.ts';

export const hpaPrinter: TablePrinter<HorizontalPodAutoscaler> = withNameAndAge(
  ['Name', 'Reference', 'Targets', 'MinPods', 'MaxPods', 'Replicas', 'Age'],
  (hpa) => [
    `${hpa.spec.scaleTargetRef.kind}/${hpa.spec.scaleTargetRef.name}`,
    hpaTargets(hpa),
    hpa.spec.minReplicas === undefined ? UNSET : String(hpa.spec.minReplicas),
    hpa.spec.maxReplicas,
    hpa.status?.currentReplicas ?? 0,
  ],
);

const SHOWN_MAX = 2;

/**
 * Formats the current and target values of the metrics, such as
 * `cpu: 10%/80%, memory: <unknown>/200Mi + 1 more...`.
 */
function hpaTargets({ spec, status }: HorizontalPodAutoscaler): string {
  const metrics = spec.metrics ?? [];
  if (metrics.length === 0) return NONE;
  const shown = metrics
    .slice(0, SHOWN_MAX)
    .map((metric, index) => targetText(metric, status?.currentMetrics?.[index]));
  const more = metrics.length - shown.length;
  return shown.join(', ') + (more > 0 ? ` + ${more} more...` : '');
}

function targetText(metric: MetricSpec, current: MetricStatus | undefined): string {
  const field = sourceFieldOf(metric);
  const source = field && metric[field];
  const [target, value] = [source?.target, field && current?.[field]?.current];
  // Only resource metrics are shown with a name.
  const name = source !== undefined && 'name' in source ? source.name : undefined;
  if (target === undefined) return `${UNKNOWN} type`;
  // Object and External metrics can target a total or an average, so averages are marked with `(avg)`.
  const isAverage =
    target.averageValue !== undefined && (metric.type === 'Object' || metric.type === 'External');
  const text = `${currentText(target, value)}/${wantedText(target)}${isAverage ? ' (avg)' : ''}`;
  return name === undefined ? text : `${name}: ${text}`;
}

function currentText(target: MetricTarget, current: MetricValueStatus | undefined): string {
  if (target.averageUtilization !== undefined) {
    return current?.averageUtilization === undefined ? UNKNOWN : `${current.averageUtilization}%`;
  }
  const value = target.averageValue === undefined ? current?.value : current?.averageValue;
  return String(value ?? UNKNOWN);
}

function wantedText(target: MetricTarget): string {
  if (target.averageUtilization !== undefined) return `${target.averageUtilization}%`;
  return String(target.averageValue ?? target.value ?? UNKNOWN);
}
