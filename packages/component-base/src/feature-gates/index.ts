export { FEATURE_GAPS } from './feature-gaps.ts';
export { FeatureGateError, FeatureGates, featureGatesFlag, gatesWithoutEffect } from './feature-gates.ts';
export { type Feature, type FeatureSpec, KNOWN_FEATURES } from './known-features.ts';
export { changesNothing, withoutOtherReleasesGates } from './other-releases.ts';
