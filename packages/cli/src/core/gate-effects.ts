/** Checks that a changed feature gate has an effect. Every `up` loads this, so it stays small. Pure. */
import { changesNothing, featureGatesFlag, gatesWithoutEffect } from '@kubelab/component-base/feature-gates';
import type { Tell } from './notices.ts';

/**
 * Matches the gates that only affect performance, Windows, or how the kubelet copes with a rootless engine.
 */
const IRRELEVANT_GATE =
  /^(KubeletInUserNamespace|Win|APIResponseCompression|APIServingWithRoutine|ConcurrentWatch|SchedulerAsync|StorageNamespaceIndex)/;

/** Rejects each gate that is changed by name, and that would matter if kubelab's components followed it. */
export function checkGateEffects(gates: readonly string[], tell: Tell): void {
  const named = gates.filter((gate) => !/^All(Alpha|Beta)\b/.test(gate));
  for (const name of gatesWithoutEffect(named))
    if (!IRRELEVANT_GATE.test(name) && !changesNothing(`${name}=true`))
      tell.reject(`changing the feature gate ${name}`, "it has no effect in kubelab's components");
  for (const warning of featureGatesFlag['feature-gates'].warnings(gates)) tell(warning);
}
