import { featureGatesFlag } from '@kubelab/component-base/feature-gates';
import type { LabConfig } from '@kubelab/lab/plan';
import { booleanOf, type Fields } from './fields.ts';

/** Converts the `featureGates` and `runtimeConfig` maps to the syntax of the components' flags. */
export function readSwitches(fields: Fields): Pick<LabConfig, 'featureGates' | 'runtimeConfig'> {
  const featureGates = switchWords(fields, 'featureGates');
  const why = featureGates === undefined ? undefined : featureGatesFlag['feature-gates'].check(featureGates);
  if (why !== undefined) fields.fail('featureGates', why);
  return { featureGates, runtimeConfig: switchWords(fields, 'runtimeConfig') };
}

export function switchWords(fields: Fields, name: string): string[] | undefined {
  const pairs = fields.pairs(name);
  return pairs && Object.entries(pairs).map(([key, value]) => `${key}=${booleanOf(value) ?? value}`);
}
