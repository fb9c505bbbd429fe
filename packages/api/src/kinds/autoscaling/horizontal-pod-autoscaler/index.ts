import type { HorizontalPodAutoscaler, HPAScalingRules } from '../../../generated/types.ts';
import type { KindRules } from '../../../kind-rules.ts';
import { hpaPrinter } from './table.ts';
import { fromAutoscalerV1, toAutoscalerV1 } from './v1.ts';
import { validateAutoscalerStatus, validateHorizontalPodAutoscaler } from './validation.ts';

const CPU_UTILIZATION_PERCENT = 80;

const SCALE_UP: HPAScalingRules = {
  stabilizationWindowSeconds: 0,
  selectPolicy: 'Max',
  policies: [
    { type: 'Pods', value: 4, periodSeconds: 15 },
    { type: 'Percent', value: 100, periodSeconds: 15 },
  ],
};
const SCALE_DOWN: HPAScalingRules = {
  selectPolicy: 'Max',
  policies: [{ type: 'Percent', value: 100, periodSeconds: 15 }],
};

export const horizontalPodAutoscalerRules: KindRules<HorizontalPodAutoscaler> = {
  needsSpec: true,
  conversions: { 'autoscaling/v1': { fromStored: toAutoscalerV1, toStored: fromAutoscalerV1 } },
  applyDefaults: defaultHorizontalPodAutoscaler,
  desiredState: ({ spec }) => spec,
  firstStatus: () => ({ desiredReplicas: 0 }),
  validate: validateHorizontalPodAutoscaler,
  validateStatus: validateAutoscalerStatus,
  printer: hpaPrinter,
};

function defaultHorizontalPodAutoscaler(hpa: HorizontalPodAutoscaler): void {
  const spec = hpa.spec;
  if (spec === undefined) return;
  spec.minReplicas ??= 1;
  if ((spec.metrics ?? []).length === 0) {
    const target = { type: 'Utilization', averageUtilization: CPU_UTILIZATION_PERCENT };
    spec.metrics = [{ type: 'Resource', resource: { name: 'cpu', target } }];
  }
  if (spec.behavior !== undefined) {
    spec.behavior.scaleUp = { ...structuredClone(SCALE_UP), ...spec.behavior.scaleUp };
    spec.behavior.scaleDown = { ...structuredClone(SCALE_DOWN), ...spec.behavior.scaleDown };
  }
}
