/**
 * Checks the feature gates and API versions in a config file for the `kind` tool. The file may target another Kubernetes version, so
 * unknown gates and APIs are reported instead of rejected. This module is pure.
 */
import { everyResource } from '@kubelab/api/server';
import { UsageError } from '@kubelab/component-base';
import { featureGatesFlag } from '@kubelab/component-base/feature-gates';

const GATES = featureGatesFlag['feature-gates'];

/**
 * Returns the feature gates that can be set, and warns about the rest.
 *
 * Set `isOfComponent` for the gates of a single component, to also warn about gates that have no effect. For lab-wide gates, `kubelab up`
 * prints that warning itself.
 */
export function usableGates(
  gates: readonly string[],
  tell: (notice: string) => void,
  isOfComponent = false,
): string[] {
  const usable = gates.filter((gate) => {
    const problem = GATES.check([gate]);
    if (problem === undefined) return true;
    if (!/^(unrecognized|cannot set)/.test(problem)) throw new UsageError(`feature gates: ${problem}`);
    tell(`feature gate ${gate} is ignored: ${problem}`);
    return false;
  });
  if (isOfComponent) GATES.warnings(usable).forEach((warning) => tell(warning));
  return usable;
}

export function usableRuntimeConfig(settings: readonly string[], tell: (notice: string) => void): string[] {
  return settings.filter((setting) => {
    const [key = ''] = setting.split('=');
    const isKnown =
      /^api\/(all|ga|beta|alpha)$/.test(key) ||
      everyResource.some(
        ({ apiVersion, resource }) => key === apiVersion || key === `${apiVersion}/${resource}`,
      );
    if (!isKnown) tell(`runtime config ${setting} is ignored: kubelab does not serve ${key}`);
    return isKnown;
  });
}
