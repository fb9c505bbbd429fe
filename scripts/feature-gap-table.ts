import { FEATURE_GAPS } from '@kubelab/component-base/feature-gates';

/** The manual's table of the feature gates that are on by default and not fully implemented. */
export const featureGapRows = (): string[][] => [
  ['Feature gate', 'What is missing'],
  ...Object.entries(FEATURE_GAPS).map(([name, gap]) => [`\`${name}\``, gap]),
];
