/** Matches tolerations against the taints of nodes and devices. */
import type { Taint, Toleration } from '../generated/kinds.ts';
import type { DeepReadonly } from './deep-readonly.ts';

type AnyTaint = DeepReadonly<Taint>;
type AnyToleration = DeepReadonly<Toleration>;

/**
 * Reports whether a toleration matches a taint. An empty effect matches any effect, and an empty key with
 * `Exists` matches any key. An unknown operator matches nothing.
 */
export function tolerates(toleration: AnyToleration, taint: AnyTaint): boolean {
  const { key = '', effect = '', operator = '', value = '' } = toleration;
  if (effect !== '' && effect !== taint.effect) return false;
  if (key !== '' && key !== taint.key) return false;
  if (operator === 'Exists') return true;
  return key !== '' && (operator === '' || operator === 'Equal') && value === (taint.value ?? '');
}

/** Returns the first taint that has one of the given effects and is not tolerated. */
export function untolerated(
  taints: readonly AnyTaint[] | undefined,
  tolerations: readonly AnyToleration[] | undefined,
  effects: readonly string[],
): AnyTaint | undefined {
  return taints?.find(
    (taint) =>
      effects.includes(taint.effect) &&
      !(tolerations ?? []).some((toleration) => tolerates(toleration, taint)),
  );
}

/** The taint with which an administrator promises that a node is powered off. */
export const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';
