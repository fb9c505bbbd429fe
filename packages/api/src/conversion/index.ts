/** Conversions between a served version and a different stored one, with one file for each pair. */
import type { FieldError } from '../field-errors.ts';
import { fromAutoscalerV1, toAutoscalerV1 } from '../kinds/autoscaling/horizontal-pod-autoscaler/v1.ts';
import { fromCoreEvent, toCoreEvent } from '../kinds/events/event/conversion.ts';
import { validateNewEvent } from '../kinds/events/event/index.ts';
import type { KubeObject } from '../meta.ts';

export interface Conversion {
  /** Neither function changes its argument. The result may share parts with it. */
  fromStored(object: KubeObject): KubeObject;
  toStored(object: KubeObject): KubeObject;
  /** Additional rules of this version for new objects. */
  validateNew?(object: KubeObject): Iterable<FieldError>;
}

/** Keyed by `apiVersion/plural` of the version that is not stored. */
export const conversions: Readonly<Record<string, Conversion>> = {
  'autoscaling/v1/horizontalpodautoscalers': { fromStored: toAutoscalerV1, toStored: fromAutoscalerV1 },
  'events.k8s.io/v1/events': {
    fromStored: fromCoreEvent,
    toStored: toCoreEvent,
    validateNew: validateNewEvent,
  },
};
