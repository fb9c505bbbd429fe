import type { DeepReadonly } from '@kubelab/client';
import { keyOf } from '../../../core/compile.ts';
import type { JudgedListener } from './listeners.ts';
import { condition, type Condition, type ListenerSet } from './types.ts';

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
