import type { DeleteRangeRequest, LeaseId, PutRequest, RequestOp, TxnRequest } from '@kubelab/rpc/etcd';
import type { AuthInfo, InternalRequest } from '../../wire.ts';
import { EtcdError } from '../errors.ts';
import type { Lessor } from '../lessor.ts';
import { type KeyRange, type KeyText, keyRange } from '../mvcc/keys.ts';
import { type AuthStore, ROOT } from './auth-store.ts';
import { covers } from './permissions.ts';

/** The caller of a request without credentials. */
export const NOBODY: AuthInfo = { username: '', authRevision: 0 };

/** The state that access checks depend on. */
export interface Guarded {
  readonly auth: AuthStore;
  readonly lessor: Lessor;
}

// While auth is disabled, these checks pass for every caller. While it is enabled, a failed check throws. The
// order of the checks and their error messages match etcd's (server/etcdserver/apply/auth.go).

/**
 * Checks that the user may perform the request in a log entry. The check runs when the entry is applied, not
 * when it is proposed, because only the log order determines whether a concurrent permission change came
 * first (AUTH-3).
 */
export function checkRequest(guarded: Guarded, request: InternalRequest): void {
  if (!guarded.auth.enabled) return;
  const who = request.header ?? NOBODY;
  if (request.put !== null) checkPut(guarded, who, request.put);
  else if (request.txn !== null) checkTxn(guarded, who, request.txn);
  else if (request.deleteRange !== null) checkDeleteRange(guarded, who, request.deleteRange);
  else if (request.leaseRevoke !== null) checkLeaseKeys(guarded, who, request.leaseRevoke.ID, 'write');
  else if (request.auth !== null && request.auth.authenticate === null) checkRoot(guarded.auth, who);
}

export function checkRoot(auth: AuthStore, who: AuthInfo): void {
  if (!auth.enabled) return;
  if (who.username === '') throw new EtcdError('userEmpty');
  const user = auth.user(who.username);
  if (user === undefined) throw new EtcdError('userNotFound');
  if (!user.roles.includes(ROOT)) throw new EtcdError('permissionDenied');
}

export function isRoot(auth: AuthStore, who: AuthInfo): boolean {
  return !auth.enabled || auth.hasRole(who.username, ROOT);
}

export function checkKeys(auth: AuthStore, who: AuthInfo, range: KeyRange, access: 'read' | 'write'): void {
  if (!auth.enabled) return;
  if (who.authRevision === 0) throw new EtcdError('userEmpty');
  if (who.authRevision < auth.revision) throw new EtcdError('authOldRevision');
  const user = auth.user(who.username);
  if (user === undefined) throw new EtcdError('permissionDenied');
  if (user.roles.includes(ROOT)) return;
  if (!covers(auth.permissionsOf(user)[access], range)) throw new EtcdError('permissionDenied');
}

export function checkTxn(guarded: Guarded, who: AuthInfo, request: TxnRequest): void {
  for (const { key, rangeEnd } of request.compare)
    checkKeys(guarded.auth, who, keyRange(key, rangeEnd), 'read');
  for (const op of request.success) checkOp(guarded, who, op);
  for (const op of request.failure) checkOp(guarded, who, op);
}

/**
 * Checks that the user may access all keys attached to a lease, which is required to revoke the lease or list
 * its keys.
 */
export function checkLeaseKeys(
  { auth, lessor }: Guarded,
  who: AuthInfo,
  id: LeaseId,
  access: 'read' | 'write',
): void {
  if (isRoot(auth, who)) return;
  const keys: Iterable<KeyText> = lessor.get(id)?.keys ?? [];
  for (const key of keys) checkKeys(auth, who, { start: key, end: undefined }, access);
}

function checkOp(guarded: Guarded, who: AuthInfo, op: RequestOp): void {
  const { requestRange, requestPut, requestDeleteRange, requestTxn } = op;
  if (requestRange !== null)
    checkKeys(guarded.auth, who, keyRange(requestRange.key, requestRange.rangeEnd), 'read');
  if (requestPut !== null) checkPut(guarded, who, requestPut);
  if (requestDeleteRange !== null) checkDeleteRange(guarded, who, requestDeleteRange);
  if (requestTxn !== null) checkTxn(guarded, who, requestTxn);
}

function checkPut(guarded: Guarded, who: AuthInfo, { key, lease, prevKv }: PutRequest): void {
  const range = keyRange(key);
  checkKeys(guarded.auth, who, range, 'write');
  // Without this check, a user could attach a key to a lease and so prevent the lease's owner from revoking
  // it.
  checkLeaseKeys(guarded, who, lease, 'write');
  if (prevKv) checkKeys(guarded.auth, who, range, 'read');
}

function checkDeleteRange({ auth }: Guarded, who: AuthInfo, request: DeleteRangeRequest): void {
  const range = keyRange(request.key, request.rangeEnd);
  checkKeys(auth, who, range, 'write');
  if (request.prevKv) checkKeys(auth, who, range, 'read');
}
