import type { Secret } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

export const TOKEN_SECRETS = {
  namespace: 'kube-system',
  fieldSelector: 'type=bootstrap.kubernetes.io/token',
};

/** Returns a decoded field of a bootstrap token's Secret, or an empty string if the field is missing. */
export function tokenField(secret: Cached<Secret>, field: string): string {
  return Buffer.from(secret.data?.[field] ?? '', 'base64').toString();
}

/**
 * Returns the token's expiration time, or undefined if it never expires. A token with an invalid expiration
 * time is treated as expired.
 */
export function tokenEndMs(secret: Cached<Secret>): number | undefined {
  const text = tokenField(secret, 'expiration');
  return text === '' ? undefined : Date.parse(text) || 0;
}
