import {
  exponentialBuckets,
  histogram,
  type Metrics,
  type Series,
  type Surroundings,
} from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { Init } from '@kubelab/rpc';
import type { TxnResponse } from '@kubelab/rpc/etcd';
import type { Applied } from '../core/state-machine.ts';
import type { InternalRequest } from '../wire.ts';
import type { Tuning } from './limits.ts';

const LEASE_TTLS = histogram(
  'etcd_debugging_lease_ttl_total',
  'TTLs of granted leases, in seconds.',
  [],
  exponentialBuckets(1, 2, 24),
);
const WAL_SYNC = histogram(
  'etcd_disk_wal_fsync_duration_seconds',
  'Time to write a log record and sync it to disk.',
  [],
  exponentialBuckets(0.001, 2, 14),
);

type CountsOptions = Pick<Surroundings, 'clock' | 'log'>;

/**
 * Counters since the member started, as plain numbers from which metrics are built on demand. They have the
 * same meaning as in etcd: each operation in a transaction is counted too.
 */
export class MemberCounts {
  readonly #options: CountsOptions;
  readonly #slowApplyMs: number;
  puts = 0;
  putBytes = 0;
  deletes = 0;
  txns = 0;
  ranges = 0;
  slowApplies = 0;
  leasesGranted = 0;
  leasesRevoked = 0;
  readonly #leaseTtls: Series;
  readonly #walSync: Series;

  constructor(options: CountsOptions, { slowApplyMs }: Pick<Tuning, 'slowApplyMs'>, metrics: Metrics) {
    this.#leaseTtls = metrics.series(LEASE_TTLS, {});
    this.#walSync = metrics.series(WAL_SYNC, {});
    this.#options = options;
    this.#slowApplyMs = slowApplyMs;
  }

  /** Records how long a log write takes to become durable. */
  timeWrite(write: () => Promise<void> | undefined): Promise<void> | undefined {
    const { clock } = this.#options;
    const startMs = clock.monotonic();
    const pending = write();
    const done = (): void => this.#walSync.observe((clock.monotonic() - startMs) / 1000);
    if (pending === undefined) done();
    else void pending.then(done, harmless('the caller gets the error'));
    return pending;
  }

  /** Records metrics for an applied request. `startMs` is the monotonic time when applying began. */
  applied(request: InternalRequest, { response, error, changes }: Applied, startMs: number): void {
    const { clock, log } = this.#options;
    const tookMs = clock.monotonic() - startMs;
    if (tookMs > this.#slowApplyMs) {
      this.slowApplies++;
      log.warn('apply request took too long', {
        tookMs,
        expectedMs: this.#slowApplyMs,
        keys: changes.length,
      });
    }
    if (error !== undefined) return;
    if (request.put !== null) this.#put(request.put);
    else if (request.deleteRange !== null) this.deletes++;
    else if (request.txn !== null) this.#txn(request.txn, response);
    else if (request.leaseGrant !== null) {
      this.leasesGranted++;
      this.#leaseTtls.observe(request.leaseGrant.TTL);
    } else if (request.leaseRevoke !== null) this.leasesRevoked++;
  }

  #put({ key, value }: { readonly key: Uint8Array; readonly value: Uint8Array }): void {
    this.puts++;
    this.putBytes += key.length + value.length;
  }

  /** Counts the operations of the branch that was taken. */
  #txn(txn: NonNullable<InternalRequest['txn']>, response: Init<object> | undefined): void {
    this.txns++;
    // The cast is safe, because this is the response to a transaction.
    const { succeeded, responses } = (response ?? {}) as Init<TxnResponse>;
    for (const [at, op] of (succeeded === true ? txn.success : txn.failure).entries()) {
      if (op.requestPut !== null) this.#put(op.requestPut);
      else if (op.requestDeleteRange !== null) this.deletes++;
      else if (op.requestRange !== null) this.ranges++;
      else if (op.requestTxn !== null) this.#txn(op.requestTxn, responses?.[at]?.responseTxn ?? undefined);
    }
  }
}
