import { createHmac, timingSafeEqual, X509Certificate, createHash } from 'node:crypto';

/**
 * Helpers for the signature of `kube-public/cluster-info` and for the CA certificate pin. A joining node uses
 * both to verify that it has reached the right cluster.
 */

/** The prefix of the ConfigMap keys that hold the signatures, one for each bootstrap token. */
export const SIGNATURE_PREFIX = 'jws-kubeconfig-';

/**
 * Returns a JWS (HS256) with a detached payload. The payload, `content`, is the kubeconfig from the
 * `cluster-info` ConfigMap, which also stores the signature.
 */
export function detachedSignature(content: string, id: string, secret: string): string {
  const header = Buffer.from(JSON.stringify({ alg: 'HS256', kid: id })).toString('base64url');
  const payload = Buffer.from(content).toString('base64url');
  const signature = createHmac('sha256', secret).update(`${header}.${payload}`).digest('base64url');
  return `${header}..${signature}`;
}

/** Reports whether the content was signed with this token's secret. */
export function isSignedBy(content: string, signature: string, id: string, secret: string): boolean {
  const given = Buffer.from(signature);
  const wanted = Buffer.from(detachedSignature(content, id, secret));
  return given.length === wanted.length && timingSafeEqual(given, wanted);
}

/**
 * Returns the hash of the CA's public key as `sha256:<hex>`, the format of kubeadm's
 * `--discovery-token-ca-cert-hash`.
 */
export function caCertificateHash(pem: string): string {
  const key = new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' });
  return `sha256:${createHash('sha256').update(key).digest('hex')}`;
}
