/**
 * Checks that feature gates and API versions take effect. A file for kind may target another Kubernetes
 * version. Pure.
 */
import { everyResource } from '@kubelab/api/server';
import { UsageError } from '@kubelab/component-base';
import { changesNothing, featureGatesFlag } from '@kubelab/component-base/feature-gates';
import { checkGateEffects } from '../../core/gate-effects.ts';
import type { Tell } from '../../core/notices.ts';

const GATES = featureGatesFlag['feature-gates'];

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
