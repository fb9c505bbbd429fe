export { FEATURE_GAPS } from './feature-gaps.ts';
export { FeatureGateError, FeatureGates, featureGatesFlag } from './feature-gates.ts';
export { type Feature, type FeatureSpec, KNOWN_FEATURES } from './known-features.ts';
export { withoutOtherReleasesGates } from './other-releases.ts';
