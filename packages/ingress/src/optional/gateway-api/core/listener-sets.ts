import type { DeepReadonly } from '@kubelab/client';
import { keyOf } from '../../../core/compile.ts';
import type { JudgedListener } from './listeners.ts';
import { condition, type Condition, type ListenerSet, notAccepted } from './types.ts';

export function setConditions(
  set: DeepReadonly<ListenerSet>,
  isTaken: boolean,
  listeners: readonly JudgedListener[],
): Condition[] {
  if (!isTaken)
    return [
      notAccepted('NotAllowed', `The Gateway does not allow listeners from "${keyOf(set)}"`),
      condition('Programmed', false, 'Invalid', 'No listener accepts connections'),
    ];
  const isValid = listeners.every(({ isServed }) => isServed);
  const isServed = listeners.some((listener) => listener.isServed);
  return [
    condition(
      'Accepted',
      isServed,
      isValid ? 'Accepted' : 'ListenersNotValid',
      isValid ? 'The listeners belong to the Gateway' : 'Not all listeners are valid',
    ),
    condition(
      'Programmed',
      isServed,
      isServed ? 'Programmed' : 'ListenersNotValid',
      isServed ? 'The listeners accept connections' : 'No listener accepts connections',
    ),
  ];
}
