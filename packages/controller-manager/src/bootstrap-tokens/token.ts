import type { Secret } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

export const TOKEN_SECRETS = {
  namespace: 'kube-system',
  fieldSelector: 'type=bootstrap.kubernetes.io/token',
};

/** A field of a bootstrap token's Secret; empty if the Secret does not have it. */
export function tokenField(secret: Cached<Secret>, field: string): string {
  return Buffer.from(secret.data?.[field] ?? '', 'base64').toString();
}

/** The time at which the token expires; undefined if it never does. A token with an invalid time counts as expired. */
export function tokenEndMs(secret: Cached<Secret>): number | undefined {
  const text = tokenField(secret, 'expiration');
  return text === '' ? undefined : Date.parse(text) || 0;
}
