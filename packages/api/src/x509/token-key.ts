/** The keys that can sign service account tokens. */
import type { KeyObject } from 'node:crypto';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import { isMlDsa } from './public-key.ts';

/** The JWT algorithm for each type of key, or for each curve. */
const ALGORITHMS: Readonly<Record<string, string>> = {
  rsa: 'RS256',
  prime256v1: 'ES256',
  secp384r1: 'ES384',
  secp521r1: 'ES512',
  'ml-dsa-44': 'ML-DSA-44',
  'ml-dsa-65': 'ML-DSA-65',
  'ml-dsa-87': 'ML-DSA-87',
};

export function tokenAlgorithm(key: KeyObject): string {
  const algorithm = ALGORITHMS[key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType ?? ''];
  if (algorithm === undefined) throw new Error('service account keys must be RSA, ECDSA or ML-DSA');
  return algorithm;
}

/** Throws if a feature gate forbids signing tokens with this key. Verifying them needs no gate. */
export function checkTokenKey(key: KeyObject, features: FeatureGates): void {
  if (isMlDsa(key) && !features.enabled('ServiceAccountTokenMLDSA'))
    throw new Error('an ML-DSA service account key needs the feature gate ServiceAccountTokenMLDSA');
}
