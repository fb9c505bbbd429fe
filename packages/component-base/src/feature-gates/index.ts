export { FEATURE_GAPS } from './feature-gaps.ts';
export { FeatureGates, featureGatesFlag, gatesWithoutEffect } from './feature-gates.ts';
export { type Feature, KNOWN_FEATURES } from './known-features.ts';
export { changesNothing, withoutOtherReleasesGates } from './other-releases.ts';
