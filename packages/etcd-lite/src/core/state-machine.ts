/**
 * The state that Raft replicates, such as keys, leases and users. Every member passes the same committed
 * requests to `apply` in the same order. The result depends on nothing but the log, not even on the time, so
 * all members reach the same state.
 *
 * In etcd: `uberApplier` in server/etcdserver/apply/uber_applier.go.
 *
 * Invariants
 *   SM-1  a request is applied completely, or fails with no effect
 *   SM-2  one applied request creates at most one revision
 *   SM-3  a request is valid only in the term it was proposed in, so it is never applied under a later leader
 */
import { assert } from '@kubelab/component-base';
import type { Init } from '@kubelab/rpc';
import {
  AlarmAction,
  type AlarmMember,
  type AlarmRequest,
  AlarmType,
  type TxnRequest,
} from '@kubelab/rpc/etcd';
import type { InternalRequest } from '../wire.ts';
import { applyAuthChange } from './auth/apply-change.ts';
import { AuthStore } from './auth/auth-store.ts';
import { checkRequest } from './auth/check-access.ts';
import { EtcdError } from './errors.ts';
import { Lessor } from './lessor.ts';
import { ReplicatedMembers } from './members/replicated-members.ts';
import type { KeyVersion } from './mvcc/key-version.ts';
import { MvccStore } from './mvcc/mvcc-store.ts';
import { deleteRange, put, txn } from './write.ts';

/**
 * The result of applying a request. `response` is the etcd API response. Its header has only the fields that
 * follow from the Raft log.
 */
export interface Applied {
  readonly response: Init<object> | undefined;
  readonly error: EtcdError | undefined;
  /** The changes share one revision. Empty if nothing was written. */
  readonly changes: readonly KeyVersion[];
}

export interface State {
  readonly store: MvccStore;
  readonly lessor: Lessor;
  readonly auth: AuthStore;
  /** Keyed by member and kind of alarm. */
  readonly alarms: Map<string, AlarmMember>;
  readonly members: ReplicatedMembers;
}

export class StateMachine {
  state: State = {
    store: new MvccStore(),
    lessor: new Lessor(),
    auth: new AuthStore(),
    alarms: new Map(),
    members: new ReplicatedMembers(),
  };

  get store(): MvccStore {
    return this.state.store;
  }
  get lessor(): Lessor {
    return this.state.lessor;
  }

  /**
   * `term` and `index` are those of the log entry. Returns undefined if the request is from another term
   * (SM-3).
   */
  apply(request: InternalRequest, term: number, index = 0): Applied | undefined {
    if (request.term !== term) return undefined;
    const writes = this.store.begin();
    try {
      this.#refuseByAlarm(request);
      checkRequest(this.state, request);
      const response = this.#run(request, writes, index);
      writes.commit();
      return { response, error: undefined, changes: writes.changes };
    } catch (error) {
      assert(!(error instanceof EtcdError) || writes.changes.length === 0, 'SM-1');
      // Return only an `EtcdError` as the request's result. Any other error is a bug, so rethrow it to crash
      // the process before members can diverge.
      if (error instanceof EtcdError) return { response: undefined, error, changes: [] };
      throw error;
    }
  }

  hasAlarm(type: number): boolean {
    return this.state.alarms.values().some(({ alarm }) => alarm === type);
  }

  #run(request: InternalRequest, writes: ReturnType<MvccStore['begin']>, index: number): Init<object> {
    const { store, lessor } = this;
    if (request.put !== null) return put(writes, lessor, request.put);
    if (request.txn !== null) return txn(writes, lessor, request.txn);
    if (request.deleteRange !== null) return deleteRange(writes, lessor, request.deleteRange);
    if (request.leaseGrant !== null) {
      const { ID, TTL } = request.leaseGrant;
      lessor.grant(ID, TTL);
      return { ID, TTL };
    }
    if (request.leaseRevoke !== null) {
      for (const key of lessor.revoke(request.leaseRevoke.ID)) {
        writes.deleteRange({ start: key, end: undefined });
        lessor.attach(key, 0);
      }
      return { header: { revision: writes.revision } };
    }
    if (request.compaction !== null) {
      store.compact(request.compaction.revision);
      return { header: { revision: store.revision } };
    }
    if (request.alarm !== null) return this.#alarm(request.alarm);
    if (request.auth !== null) return applyAuthChange(this.state.auth, request.auth, index);
    for (const lease of request.leaseCheckpoint?.leases ?? [])
      lessor.checkpoint(lease.ID, lease.remainingTtl);
    if (request.memberAttributes !== null) {
      const { raftId, name, clientUrls, incarnation } = request.memberAttributes;
      this.state.members.publish(raftId, name, clientUrls, incarnation);
    }
    if (request.memberUpdate !== null) {
      this.state.members.update(request.memberUpdate.raftId, request.memberUpdate.peerUrls);
    }
    return {};
  }

  #alarm({ action, memberID, alarm }: AlarmRequest): Init<object> {
    const { alarms } = this.state;
    const key = `${memberID}/${alarm}`;
    if (action === AlarmAction.GET) {
      return {
        alarms: [...alarms.values()].filter((found) => alarm === AlarmType.NONE || found.alarm === alarm),
      };
    }
    if (action === AlarmAction.ACTIVATE) {
      const raised = { memberID, alarm };
      alarms.set(key, raised);
      return { alarms: [raised] };
    }
    const cleared = alarms.get(key);
    alarms.delete(key);
    return { alarms: cleared === undefined ? [] : [cleared] };
  }

  /**
   * Enforces the active alarms. NOSPACE rejects requests that need space. CORRUPT rejects puts, deletions,
   * transactions and compactions.
   */
  #refuseByAlarm(request: InternalRequest): void {
    if (this.state.alarms.size === 0 || request.alarm !== null) return;
    if (this.hasAlarm(AlarmType.CORRUPT)) {
      const isData = request.put ?? request.deleteRange ?? request.txn ?? request.compaction;
      if (isData !== null) throw new EtcdError('corrupt');
    }
    if (!this.hasAlarm(AlarmType.NOSPACE)) return;
    if (needsSpace(request)) throw new EtcdError('noSpace');
  }
}

/**
 * Reports whether the request must be rejected while the store is full. Deletions and compactions are
 * allowed, because they free space.
 */
export function needsSpace({ put, leaseGrant, txn }: Init<InternalRequest>): boolean {
  return isGiven(put) || isGiven(leaseGrant) || (isGiven(txn) && hasPut(txn));
}

function isGiven<T>(part: T | null | undefined): part is T {
  return part !== null && part !== undefined;
}

export function hasPut({ success = [], failure = [] }: Init<TxnRequest>): boolean {
  return [...success, ...failure].some(
    ({ requestPut, requestTxn }) => isGiven(requestPut) || (isGiven(requestTxn) && hasPut(requestTxn)),
  );
}
