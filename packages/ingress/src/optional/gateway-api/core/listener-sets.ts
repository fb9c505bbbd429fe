import { labelSelectorMatcher } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { type JudgedListener } from './listeners.ts';
import { type GatewaySources, keyOf } from './sources.ts';
import { condition, type Condition, type Gateway, GROUP, type ListenerSet } from './types.ts';

/** The Gateway to which a ListenerSet adds its listeners, as `namespace/name`. */
export function parentOf({ metadata, spec }: DeepReadonly<ListenerSet>): string | undefined {
  const { group = GROUP, kind = 'Gateway', name, namespace = metadata.namespace ?? '' } = spec.parentRef;
  return group === GROUP && kind === 'Gateway' ? `${namespace}/${name}` : undefined;
}

/** Whether the Gateway takes listeners of that namespace. */
export function takesSet(
  { metadata, spec }: DeepReadonly<Gateway>,
  set: DeepReadonly<ListenerSet>,
  sources: Pick<GatewaySources, 'namespaceLabels'>,
): boolean {
  const { from = 'None', selector } = spec.allowedListeners?.namespaces ?? {};
  const namespace = set.metadata.namespace ?? '';
  if (from === 'All') return true;
  if (from === 'Same') return namespace === metadata.namespace;
  const labels = sources.namespaceLabels(namespace);
  return from === 'Selector' && labels !== undefined && labelSelectorMatcher(selector).matches(labels);
}

export function setConditions(
  set: DeepReadonly<ListenerSet>,
  isTaken: boolean,
  listeners: readonly JudgedListener[],
): Condition[] {
  if (!isTaken)
    return [
      condition('Accepted', false, 'NotAllowed', `The Gateway takes no listeners of "${keyOf(set)}"`),
      condition('Programmed', false, 'Invalid', 'No listener takes connections'),
    ];
  const isValid = listeners.every(({ isServed }) => isServed);
  const isServed = listeners.some((listener) => listener.isServed);
  const reason = isValid ? undefined : 'ListenersNotValid';
  return [
    condition(
      'Accepted',
      isServed,
      reason ?? 'Accepted',
      isValid ? 'The listeners belong to the Gateway' : 'Not all listeners are valid',
    ),
    condition(
      'Programmed',
      isServed,
      isServed ? 'Programmed' : 'ListenersNotValid',
      isServed ? 'The listeners take connections' : 'No listener takes connections',
    ),
  ];
}
