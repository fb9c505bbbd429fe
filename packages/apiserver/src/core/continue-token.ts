import { errors } from '@kubelab/api';
import { attempt } from '@kubelab/component-base';

/** Marks a list that continues at the latest revision, because its original revision was compacted. */
export const NEWEST_REVISION = -1;

/**
 * The contents of a continue token: the revision at which a list is read, and the key at which its next page
 * starts.
 */
export interface ContinueToken {
  readonly revision: number;
  /** The first key (`namespace/name`) of the next page. */
  readonly start: string;
  /**
   * The time at which the list's first page was read. Missing in the token with which a client continues an
   * expired list.
   */
  readonly sinceMs?: number | undefined;
}

/**
 * The lifetime of a continue token, equal to Kubernetes' default. It applies even if etcd keeps a longer
 * history for `kubelab record`.
 */
export const CONTINUE_TTL_MS = 300_000;

const KEY_LENGTH_MAX = 1024;

export function encodeContinue({ revision, start, sinceMs }: ContinueToken): string {
  const token = { v: 'meta.k8s.io/v1', rv: revision, start, sinceMs };
  return Buffer.from(JSON.stringify(token)).toString('base64url');
}

export function decodeContinue(token: string): ContinueToken {
  const text = Buffer.from(token, 'base64url').toString();
  const { v, rv, start, sinceMs } = attempt(() => JSON.parse(text) as Record<string, unknown> | null) ?? {};
  const isValid =
    v === 'meta.k8s.io/v1' &&
    typeof rv === 'number' &&
    Number.isSafeInteger(rv) &&
    (rv > 0 || rv === NEWEST_REVISION) &&
    typeof start === 'string' &&
    start !== '' &&
    start.length <= KEY_LENGTH_MAX;
  if (isValid) return { revision: rv, start, ...(typeof sinceMs === 'number' && { sinceMs }) };
  throw errors.badRequest('invalid continue token: continue key is not valid');
}
