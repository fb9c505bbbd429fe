/** Checks that feature gates and API versions take effect. A file for kind may target another Kubernetes version. Pure. */
import { everyResource } from '@kubelab/api/server';
import { UsageError } from '@kubelab/component-base';
import { changesNothing, featureGatesFlag, gatesWithoutEffect } from '@kubelab/component-base/feature-gates';
import type { Tell } from '../../core/notices.ts';

const GATES = featureGatesFlag['feature-gates'];

/** Matches the gates that only affect performance, Windows, or how the kubelet copes with a rootless engine. */
const IRRELEVANT_GATE =
  /^(KubeletInUserNamespace|Win|APIResponseCompression|APIServingWithRoutine|ConcurrentWatch|SchedulerAsync|StorageNamespaceIndex)/;

/** Rejects each gate that is changed by name, and that would matter if kubelab's components followed it. */
export function checkGateEffects(gates: readonly string[], tell: Tell): void {
  const named = gates.filter((gate) => !/^All(Alpha|Beta)\b/.test(gate));
  for (const name of gatesWithoutEffect(named))
    if (!IRRELEVANT_GATE.test(name) && !changesNothing(`${name}=true`))
      tell.reject(`changing the feature gate ${name}`, "it has no effect in kubelab's components");
  for (const warning of GATES.warnings(gates)) tell(warning);
}

/**
 * Returns the feature gates that can be set, and rejects the rest. Set `isOfComponent` for the gates of a
 * single component. `kubelab up` checks the effect of lab-wide gates itself.
 */
export function usableGates(gates: readonly string[], tell: Tell, isOfComponent = false): string[] {
  const usable = gates.filter((gate) => {
    const problem = GATES.check([gate]);
    if (problem === undefined) return true;
    if (!/^(unrecognized|cannot set)/.test(problem)) throw new UsageError(`feature gates: ${problem}`);
    if (!changesNothing(gate)) tell.reject(`feature gate ${gate}`, problem);
    return false;
  });
  if (isOfComponent) checkGateEffects(usable, tell);
  return usable;
}

export function usableRuntimeConfig(settings: readonly string[], tell: Tell): string[] {
  return settings.filter((setting) => {
    const [key = ''] = setting.split('=');
    const isKnown =
      /^api\/(all|ga|beta|alpha)$/.test(key) ||
      everyResource.some(
        ({ apiVersion, resource }) => key === apiVersion || key === `${apiVersion}/${resource}`,
      );
    // An API that is not served is already turned off.
    if (!isKnown && !setting.endsWith('=false'))
      tell.reject(`runtime config ${setting}`, `kubelab does not serve ${key}`);
    return isKnown;
  });
}
