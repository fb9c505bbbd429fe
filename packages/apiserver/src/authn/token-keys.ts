import { createHash, type KeyObject } from 'node:crypto';
import type { JWTPayload } from 'jose';
import { tokenAlgorithm } from '@kubelab/api/x509';

/** The allowed clock skew between this server and the token's issuer, as in upstream. */
const LEEWAY_SECONDS = 60;

export interface VerificationKey {
  readonly id: string;
  readonly key: KeyObject;
  readonly algorithm: string;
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
  keys: readonly VerificationKey[],
  token: string,
  demands: { readonly issuer: string | string[]; readonly requiredClaims: string[]; readonly nowMs: number },
): Promise<JWTPayload | undefined> {
  const { decodeProtectedHeader, jwtVerify, errors } = await import('jose');
  try {
    const { kid } = decodeProtectedHeader(token);
    const { issuer, requiredClaims, nowMs } = demands;
    const options = { issuer, requiredClaims, currentDate: new Date(nowMs), clockTolerance: LEEWAY_SECONDS };
    for (const { key, algorithm } of keys.filter(({ id }) => kid === undefined || id === kid)) {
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
