import { createHmac, timingSafeEqual, X509Certificate, createHash } from 'node:crypto';

/** The signature of `kube-public/cluster-info` and the CA pin, with which a joining node verifies that it has the right cluster. */

/** Prefix of the keys under which the ConfigMap has the signatures, one for each bootstrap token. */
export const SIGNATURE_PREFIX = 'jws-kubeconfig-';

/** A JWS (HS256) with detached payload: the payload is the kubeconfig in the same ConfigMap. */
export function detachedSignature(content: string, id: string, secret: string): string {
  const header = Buffer.from(JSON.stringify({ alg: 'HS256', kid: id })).toString('base64url');
  const payload = Buffer.from(content).toString('base64url');
  const signature = createHmac('sha256', secret).update(`${header}.${payload}`).digest('base64url');
  return `${header}..${signature}`;
}

/** Whether the holder of this token's secret has signed the content. */
export function isSignedBy(content: string, signature: string, id: string, secret: string): boolean {
  const given = Buffer.from(signature);
  const wanted = Buffer.from(detachedSignature(content, id, secret));
  return given.length === wanted.length && timingSafeEqual(given, wanted);
}

/** `sha256:<hex>` of the CA's public key, in the form of kubeadm's `--discovery-token-ca-cert-hash`. */
export function caCertificateHash(pem: string): string {
  const key = new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' });
  return `sha256:${createHash('sha256').update(key).digest('hex')}`;
}
