/** Reads the keys of service account tokens from files, and verifies tokens. */
import { createHash, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import type { JWTPayload } from 'jose';
import { checkTokenKey, tokenAlgorithm } from '@kubelab/api/x509';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { TokenKeys, VerificationKey } from '../contracts/token-keys.ts';

/** The allowed clock skew between this server and the token's issuer, as in upstream. */
const LEEWAY_SECONDS = 60;

/** `publicKeys` may include older keys. All keys are PEM. */
export function ownKeys(
  signingKey: Buffer,
  publicKeys: readonly Buffer[],
  features: FeatureGates,
): TokenKeys {
  const key = createPrivateKey(signingKey);
  checkTokenKey(key, features);
  const own = verificationKey(createPublicKey(key));
  const others = publicKeys.map((pem) => verificationKey(createPublicKey(pem)));
  return {
    current: [own, ...others.filter(({ id }) => id !== own.id)],
    secondsMax: Infinity,
    cacheSeconds: 3600,
    async sign(claims) {
      const { SignJWT } = await import('jose');
      return new SignJWT(claims).setProtectedHeader({ alg: own.algorithm, kid: own.id }).sign(key);
    },
  };
}

export function verificationKey(key: KeyObject): VerificationKey {
  const der = key.export({ type: 'spki', format: 'der' });
  return { id: createHash('sha256').update(der).digest('base64url'), key, algorithm: tokenAlgorithm(key) };
}

/**
 * Returns the token's claims if the token was signed by one of the keys and is currently valid. Otherwise
 * returns undefined.
 *
 * TOKEN-2: the signature algorithm is determined by the key, not by the token.
 */
export async function verifyToken(
  keys: Pick<TokenKeys, 'current' | 'lookFor'>,
  token: string,
  demands: { readonly issuer: string | string[]; readonly requiredClaims: string[]; readonly nowMs: number },
): Promise<JWTPayload | undefined> {
  const { decodeJwt, decodeProtectedHeader, jwtVerify, errors } = await import('jose');
  try {
    const { kid } = decodeProtectedHeader(token);
    const { issuer, requiredClaims, nowMs } = demands;
    if (![issuer].flat().includes(decodeJwt(token).iss ?? '')) return undefined;
    if (kid !== undefined) await keys.lookFor?.(kid);

    const options = { issuer, requiredClaims, currentDate: new Date(nowMs), clockTolerance: LEEWAY_SECONDS };
    for (const { key, algorithm } of keys.current.filter(({ id }) => kid === undefined || id === kid)) {
      try {
        return (await jwtVerify(token, key, { ...options, algorithms: [algorithm] })).payload;
      } catch (error) {
        // If verification fails, try the next key. There is only one key to try if the token has a key ID.
        if (!(error instanceof errors.JOSEError)) throw error;
      }
    }
    return undefined;
  } catch (error) {
    // A string that cannot be parsed is not an error, because it may be another kind of token.
    if (error instanceof errors.JOSEError || error instanceof TypeError || error instanceof SyntaxError)
      return undefined;
    throw error;
  }
}
