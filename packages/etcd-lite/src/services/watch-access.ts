import type { WatchCreateRequest } from '@kubelab/rpc/etcd';
import type { AuthGate, Credentials } from '../auth/index.ts';
import { checkKeys } from '../core/auth/check-access.ts';
import { EtcdError, type EtcdErrorName } from '../core/errors.ts';
import { keyRange } from '../core/mvcc/keys.ts';

/**
 * The gRPC code names used in a watch's cancel reason. For these errors, etcd formats the reason as its
 * client library would print it, and clients compare the whole text.
 */
const REASONS: Partial<Record<EtcdErrorName, string>> = {
  invalidAuthToken: 'Unauthenticated',
  authOldRevision: 'InvalidArgument',
  userEmpty: 'InvalidArgument',
  permissionDenied: 'PermissionDenied',
};

/**
 * Returns the reason why the caller may not watch a range, or undefined if it may. This is only checked when
 * the watch is created: as in etcd, it continues if permissions are revoked later.
 */
export async function watchRefusal(
  auth: AuthGate,
  { key, rangeEnd }: WatchCreateRequest,
  call: Credentials | undefined,
): Promise<string | undefined> {
  try {
    const who = await auth.who(call);
    checkKeys(auth.store, who, keyRange(key.length === 0 ? SMALLEST_KEY : key, rangeEnd), 'read');
    return undefined;
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    const known = error.reason in REASONS ? error : new EtcdError('permissionDenied');
    return `rpc error: code = ${REASONS[known.reason]} desc = ${known.details}`;
  }
}

const SMALLEST_KEY = Uint8Array.of(0);
