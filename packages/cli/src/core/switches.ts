import { featureGatesFlag } from '@kubelab/component-base/feature-gates';
import type { LabConfig } from '@kubelab/lab/plan';
import { booleanOf, type Fields } from './fields.ts';

/** Converts the `featureGates` and `runtimeConfig` maps to the syntax of the components' flags. */
export function readSwitches(fields: Fields): Pick<LabConfig, 'featureGates' | 'runtimeConfig'> {
  const words = (name: string) => {
    const pairs = fields.pairs(name);
    return pairs === undefined
      ? undefined
      : Object.entries(pairs).map(([key, value]) => `${key}=${booleanOf(value) ?? value}`);
  };
  const featureGates = words('featureGates');
  const why = featureGates === undefined ? undefined : featureGatesFlag['feature-gates'].check(featureGates);
  if (why !== undefined) fields.fail('featureGates', why);
  return { featureGates, runtimeConfig: words('runtimeConfig') };
}
