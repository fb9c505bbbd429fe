/** Validates kinds with only a few rules. */
import { duplicate, invalid, notSupported, required } from '../field-errors.ts';
import type { Event, Namespace, RuntimeClass } from '../generated/types.ts';
import { dnsLabel, type Errors, immutable } from '../kinds/shared/checks.ts';
import { validateLabels } from '../kinds/shared/labels.ts';
import { validateFinalizers } from '../kinds/shared/metadata.ts';
import { validateTolerations } from '../kinds/shared/pod-template/affinity.ts';
import { validateRequirements } from '../kinds/shared/resources.ts';

export function* validateNamespace(namespace: Namespace): Errors {
  yield* validateFinalizers(namespace.spec?.finalizers ?? [], 'spec.finalizers');
}

/** Events about cluster-scoped objects are in one of these namespaces. */
const HOMES_OF_CLUSTER_EVENTS = ['', 'default', 'kube-system'];

export function* validateEvent(event: Event): Errors {
  const about = event.involvedObject?.namespace ?? '';
  const namespace = event.metadata.namespace ?? '';
  const isHome = about === '' ? HOMES_OF_CLUSTER_EVENTS.includes(namespace) : about === namespace;
  if (!isHome) yield invalid('involvedObject.namespace', about, 'does not match event.namespace');
  if (!event.eventTime) return;
  // Events of `events.k8s.io` must name the reporter and the action.
  for (const [field, value] of [
    ['reportingController', event.reportingComponent],
    ['reportingInstance', event.reportingInstance],
    ['action', event.action],
    ['reason', event.reason],
  ] as const) {
    if (!value) yield required(field);
  }
  if (event.type !== 'Normal' && event.type !== 'Warning')
    yield notSupported('type', event.type ?? '', ['Normal', 'Warning']);
}

export function* validateRuntimeClass(runtimeClass: RuntimeClass, old?: RuntimeClass): Errors {
  const { handler = '', overhead, scheduling } = runtimeClass as Partial<RuntimeClass>;
  if (old !== undefined) {
    yield* immutable('handler', handler, old.handler);
    return;
  }
  yield* dnsLabel('handler', handler);
  yield* validateRequirements({ limits: overhead?.podFixed }, 'overhead');
  yield* validateLabels(scheduling?.nodeSelector, 'scheduling.nodeSelector');
  const tolerations = scheduling?.tolerations ?? [];
  // Upstream doubles the field here.
  yield* validateTolerations(tolerations, 'scheduling.tolerations.tolerations');
  const seen = new Set<string>();
  for (const [index, toleration] of tolerations.entries()) {
    const { key = '', operator = '', value = '', effect = '' } = toleration;
    const listKey = [key, operator, value, effect].join('\n');
    if (seen.has(listKey)) yield duplicate(`scheduling.tolerations[${index}]`, toleration);
    seen.add(listKey);
  }
}
