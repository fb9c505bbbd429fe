import { posix } from 'node:path';
import {
  type Clock,
  errorMessage,
  gauge,
  histogram,
  inGoWording,
  Metrics,
  type Series,
} from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { RpcError, StatusCode } from '@kubelab/rpc';
import { EtcdClient, type EtcdClientOptions } from '@kubelab/rpc/client';
import { EventType, isCompacted, isFutureRevision, textOf } from '@kubelab/rpc/etcd';
import type * as pb from '@kubelab/rpc/etcd';
import { LATENCY_BUCKETS } from '../core/latency-buckets.ts';
import {
  type KeyValue,
  type LeaseId,
  type RangeRequest,
  type RangeResult,
  type Store,
  StoreError,
  type StoreEvent,
  type StoreOp,
  type StoreWatch,
  type StoreWatchHandlers,
  type StoreWatchRequest,
  type TxnRequest,
  type TxnResult,
} from './store.ts';

const REGISTRY = '/registry';
const DURATION = histogram(
  'etcd_request_duration_seconds',
  'Latency of requests to etcd.',
  ['operation'],
  LATENCY_BUCKETS,
);
const SIZE = gauge('apiserver_storage_size_bytes', 'The size of the etcd database.', ['storage_cluster_id']);
/**
 * How long a scrape waits for the size of the database. It is short, because metrics matter most while etcd
 * is down.
 */
const STATUS_TIMEOUT_MS = 500;
/**
 * A call that fails after this long has outlasted any leader election. It is also the request timeout of
 * upstream's etcd.
 */
const OVERDUE_MS = 7000;

/**
 * Implements `Store` with any etcd v3 cluster. Keys that start with `/registry` are stored under `prefix`
 * instead.
 */
export function createEtcdStore(
  { metrics = new Metrics(), ...options }: EtcdClientOptions & { readonly metrics?: Metrics | undefined },
  prefix = REGISTRY,
): Store {
  const root = posix.join('/', prefix).replace(/\/$/, '');
  return new EtcdStore(new EtcdClient({ ...options, batchesWrites: true }), root, options.clock, metrics);
}

class EtcdStore implements Store {
  readonly #client: EtcdClient;
  readonly #prefix: string;
  readonly #clock: Clock;
  readonly #durations: Readonly<Record<'get' | 'update', Series>>;

  constructor(client: EtcdClient, prefix: string, clock: Clock, metrics: Metrics) {
    this.#clock = clock;
    this.#client = client;
    this.#prefix = prefix;
    const timesOf = (operation: string) => metrics.series(DURATION, { operation });
    this.#durations = { get: timesOf('get'), update: timesOf('update') };
    metrics.onScrape((scrape) => this.#collect(scrape));
  }

  async range(request: RangeRequest): Promise<RangeResult> {
    const response = await this.#timed(
      'get',
      this.#client.range({
        key: this.#etcdKey(request.key),
        rangeEnd: request.rangeEnd === undefined ? undefined : this.#etcdKey(request.rangeEnd),
        limit: request.limit,
        revision: request.revision,
        countOnly: request.countOnly,
      }),
    );
    return {
      revision: response.header.revision,
      kvs: response.kvs.map((kv) => this.#keyValue(kv)),
      count: response.count,
    };
  }

  async txn(request: TxnRequest): Promise<TxnResult> {
    const response = await this.#timed(
      'update',
      this.#client.txn({
        compare: request.compare.map(({ key, modRevision }) => ({
          key: this.#etcdKey(key),
          target: COMPARE_MOD,
          result: COMPARE_EQUAL,
          modRevision,
        })),
        success: request.success.map((op) => requestOp(this.#etcdKey(op.key), op)),
        failure: request.failure.map((key) => ({ requestRange: { key: this.#etcdKey(key) } })),
      }),
    );
    const found = response.succeeded
      ? []
      : response.responses
          .map(({ responseRange }) => responseRange?.kvs[0])
          .map((kv) => kv && this.#keyValue(kv));
    return { succeeded: response.succeeded, revision: response.header.revision, found };
  }

  async leaseGrant(ttlSeconds: number): Promise<LeaseId> {
    const { ID } = await orStoreError(this.#client.leaseGrant({ TTL: ttlSeconds }));
    return String(ID);
  }

  async compact(revision: number): Promise<void> {
    await orStoreError(this.#client.compact({ revision }));
  }

  watch(request: StoreWatchRequest, handlers: StoreWatchHandlers): StoreWatch {
    return this.#client.watch(
      {
        key: this.#etcdKey(request.key),
        rangeEnd: this.#etcdKey(request.rangeEnd),
        startRevision: request.startRevision,
      },
      {
        onEvents: (events, revision) =>
          handlers.onEvents(
            events.map((event) => this.#event(event)),
            revision,
          ),
        onProgress: (revision) => handlers.onProgress(revision),
        onCreated: (revision) => handlers.onConnected?.(revision),
        onEnd: (error) => {
          if (error !== undefined) handlers.onClosed(isCompacted(error) ? 'compacted' : 'failed', error);
        },
      },
    );
  }

  close(): void {
    this.#client.close();
  }

  async #collect(scrape: Metrics): Promise<void> {
    const status = await this.#client
      .status(undefined, { timeoutMs: STATUS_TIMEOUT_MS })
      .catch(harmless('if the size is unknown, the gauge has no sample'));
    if (status !== undefined) scrape.set(SIZE, { storage_cluster_id: 'etcd-0' }, Number(status.dbSize));
  }

  async #timed<T>(operation: 'get' | 'update', call: Promise<T>): Promise<T> {
    const startMs = this.#clock.monotonic();
    try {
      return await orStoreError(call, () => this.#clock.monotonic() - startMs >= OVERDUE_MS);
    } finally {
      this.#durations[operation].observe((this.#clock.monotonic() - startMs) / 1000);
    }
  }

  #etcdKey(key: string): Uint8Array {
    return Buffer.from(withPrefix(key, REGISTRY, this.#prefix));
  }

  #keyValue({ key, value, modRevision }: pb.KeyValue): KeyValue {
    return { key: withPrefix(textOf(key), this.#prefix, REGISTRY), value, modRevision };
  }

  #event({ type, kv }: pb.Event): StoreEvent {
    const found = this.#keyValue(kv);
    if (type === EventType.DELETE) return { type: 'delete', key: found.key, modRevision: found.modRevision };
    return { type: 'put', kv: found };
  }
}

/** etcd's enums for the target and the result of a comparison. */
const COMPARE_MOD = 2;
const COMPARE_EQUAL = 0;

function requestOp(key: Uint8Array, op: StoreOp) {
  if (op.type === 'delete') return { requestDeleteRange: { key } };
  return { requestPut: { key, value: op.value, lease: op.lease === undefined ? 0 : leaseNumber(op.lease) } };
}

/** A lease ID can be any 64-bit integer. Returns a number if that is exact, and a bigint otherwise. */
function leaseNumber(id: LeaseId): number | bigint {
  const number = Number(id);
  return Number.isSafeInteger(number) ? number : BigInt(id);
}

function withPrefix(key: string, from: string, to: string): string {
  return from !== to && key.startsWith('/') && key.startsWith(from) ? to + key.slice(from.length) : key;
}

async function orStoreError<T>(call: Promise<T>, isOverdue = () => false): Promise<T> {
  try {
    return await call;
  } catch (error) {
    // Upstream's etcd client rejects such a message itself, and users know its wording.
    const message = errorMessage(error).replace(
      /^grpc: received(?= message larger)/,
      'rpc error: code = ResourceExhausted desc = trying to send',
    );
    throw new StoreError(kindOf(error), inGoWording(message), { cause: error, isOverdue: isOverdue() });
  }
}

function kindOf(error: unknown): StoreError['kind'] {
  if (isCompacted(error)) return 'compacted';
  if (isFutureRevision(error)) return 'future-revision';
  if (!(error instanceof RpcError)) return 'unknown';
  switch (error.code) {
    case StatusCode.UNAVAILABLE:
    case StatusCode.DEADLINE_EXCEEDED:
    case StatusCode.CANCELLED:
    case StatusCode.UNKNOWN:
    case StatusCode.INTERNAL:
      return 'unknown';
    default:
      return 'refused';
  }
}
