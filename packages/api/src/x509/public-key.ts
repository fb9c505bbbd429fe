import { createPublicKey, type KeyObject } from 'node:crypto';
import { parseDer } from './library.ts';

/** Each of these identifies both a type of key and its signature algorithm. */
export const ML_DSA: Readonly<Record<string, string>> = {
  '2.16.840.1.101.3.4.3.17': 'ml-dsa-44',
  '2.16.840.1.101.3.4.3.18': 'ml-dsa-65',
  '2.16.840.1.101.3.4.3.19': 'ml-dsa-87',
};
const KNOWN_KEYS: ReadonlySet<string> = new Set([
  '1.2.840.113549.1.1.1', // RSA
  '1.2.840.10045.2.1', // elliptic curve
  '1.2.840.10040.4.1', // DSA
  '1.3.101.110', // X25519
  '1.3.101.112', // Ed25519
  ...Object.keys(ML_DSA),
]);
/** Maps OpenSSL's names of elliptic curves to Go's. */
const CURVES: Readonly<Record<string, string>> = {
  secp224r1: 'P-224',
  prime256v1: 'P-256',
  secp384r1: 'P-384',
  secp521r1: 'P-521',
};
const STRONG_CURVES = ['P-256', 'P-384', 'P-521'];
const RSA_BITS = [3072, 4096];

/**
 * Reads a `SubjectPublicKeyInfo` in DER. Returns undefined if the type of the key is unknown, and throws an
 * Error if the key is invalid.
 */
export function publicKeyOf(der: Buffer): KeyObject | undefined {
  const algorithm = parseDer(der, (x509, bytes) => new x509.PublicKey(bytes)['asn'].algorithm.algorithm);
  if (!KNOWN_KEYS.has(algorithm)) return undefined;
  const key = createPublicKey({ key: der, format: 'der', type: 'spki' });
  if (key.asymmetricKeyType === 'ec' && curveOf(key) === undefined)
    throw new Error('x509: unsupported elliptic curve');
  return key;
}

export function isMlDsa(key: KeyObject | undefined): boolean {
  return key?.asymmetricKeyType?.startsWith('ml-dsa-') === true;
}

export interface KeyProblem {
  /** The invalid value to show in the error. Undefined if the error is about the whole key. */
  readonly value: string | undefined;
  readonly why: string;
}

/** Returns the reason why this key is not allowed in a pod certificate, or undefined if it is allowed. */
export function weaknessOf(
  key: KeyObject | undefined,
  { allowsMlDsa }: { readonly allowsMlDsa: boolean },
): KeyProblem | undefined {
  if (allowsMlDsa && isMlDsa(key)) return undefined;
  switch (key?.asymmetricKeyType) {
    case 'ed25519':
      return undefined;
    case 'ec': {
      const curve = curveOf(key) ?? '';
      if (STRONG_CURVES.includes(curve)) return undefined;
      return { value: `curve ${curve}`, why: 'elliptic public keys must use curve P256, P384, or P521' };
    }
    case 'rsa': {
      const bits = Math.ceil((key.asymmetricKeyDetails?.modulusLength ?? 0) / 8) * 8;
      if (RSA_BITS.includes(bits)) return undefined;
      return { value: `${bits}-bit modulus`, why: 'RSA keys must have modulus size 3072 or 4096' };
    }
    default:
      return {
        value: undefined,
        why: `unknown public key type; supported types are Ed25519, ECDSA, ${allowsMlDsa ? 'RSA, and ML-DSA' : 'and RSA'}`,
      };
  }
}

function curveOf(key: KeyObject): string | undefined {
  return CURVES[key.asymmetricKeyDetails?.namedCurve ?? ''];
}
