import type { Clock, Random } from '@kubelab/component-base';
import { isRpcError, StatusCode } from '@kubelab/rpc';
import type { EtcdClient } from '@kubelab/rpc/client';
import { call, type Store } from '../clients/call.ts';
import { begun, type Operation, type Request, type Shared } from '../clients/operation.ts';
import { type RequestSettings, Requests } from '../clients/requests.ts';
import { callRich, isRichAsked, type RichAsked, readsBefore } from './rich-real.ts';

export interface RealClientOptions {
  readonly number: number;
  readonly clock: Clock;
  readonly random: Random;
  /** An etcd client that switches to another member when its current member fails. */
  readonly own: EtcdClient;
  /** Clients that each connect to a single member, and never fail over to another one. */
  readonly pinned: readonly EtcdClient[];
  readonly operations: Operation[];
  readonly shared: Shared;
  readonly requestSettings: RequestSettings;
  /** Share of complex requests: nested transactions, and sorted and filtered ranges. */
  readonly richShare: number;
  /** The revision at which the history of this chapter (one round of faults and checks) starts. */
  readonly base: number;
}

/** The client's response timeout. The outcome of a request that times out is unknown. */
const TIMEOUT_MS = 2000;
const CALL_OPTIONS = { timeoutMs: TIMEOUT_MS };
const LEASES_KNOWN_MAX = 12;
const PINNED_RATE = 0.1;
/** Mean pause between two requests. */
const THINK_MS = 12;
/** Pause after a failure, so that a member that is down does not get too many requests. */
const FAILED_MS = 60;

/**
 * A client of a real cluster that repeatedly sends a request to any member, waits for the response or gives
 * up, and pauses.
 */
export class RealClient {
  readonly #options: RealClientOptions;
  readonly #requests: Requests;
  #isStopped = false;
  readonly #run: Promise<void>;

  constructor(options: RealClientOptions) {
    this.#options = options;
    const { number, random, shared, requestSettings } = options;
    this.#requests = new Requests(`c${number}`, random, shared, requestSettings);
    this.#run = this.#loop();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#run;
  }

  /** Sends a put to check whether this member works. */
  probe(member: EtcdClient): Promise<Operation> {
    return this.ask(member, this.#requests.probe());
  }

  async #loop(): Promise<void> {
    const { clock, random, own, pinned } = this.#options;
    while (!this.#isStopped) {
      const member = random.float() < PINNED_RATE ? pinned[random.int(pinned.length)] : own;
      const { outcome } = await this.ask(member ?? own, this.#next());
      await clock.sleep((outcome === 'unknown' ? FAILED_MS : THINK_MS) * 2 * random.float());
    }
    own.close();
  }

  #next(): Request | RichAsked {
    const { random, richShare, base } = this.#options;
    if (random.float() >= richShare) return this.#requests.next();
    const request = this.#requests.rich();
    const isAsked = isRichAsked(request) && !readsBefore(request, base);
    return isAsked ? request : this.#requests.next();
  }

  async ask(member: EtcdClient, request: Request | RichAsked): Promise<Operation> {
    const { clock, operations, number, shared } = this.#options;
    const operation = begun(number, request, clock.monotonic());
    operations.push(operation);
    try {
      operation.answer = isRichAsked(request)
        ? await callRich(member, request, CALL_OPTIONS)
        : await call(connection(member, clock), request);
      operation.outcome = 'ok';
    } catch (err) {
      operation.outcome = isRefusal(err) ? 'refused' : 'unknown';
    }
    if (operation.outcome !== 'unknown') operation.returnedMs = clock.monotonic();
    for (const { key, modRevision } of operation.answer?.found ?? []) this.#requests.saw(key, modRevision);
    shared.revision = Math.max(shared.revision, operation.answer?.revision ?? 0);
    if (operation.outcome === 'ok' && request.type === 'grant') {
      shared.leases.push(request.lease);
      // Forget the oldest lease. It has expired, unless a client has renewed it.
      if (shared.leases.length > LEASES_KNOWN_MAX) shared.leases.shift();
    }
    return operation;
  }
}

/** Adapts an etcd client to the `Store` interface, with a timeout for every call. */
function connection(client: EtcdClient, clock: Clock): Store {
  return {
    put: (request) => client.put(request, CALL_OPTIONS),
    deleteRange: (request) => client.deleteRange(request, CALL_OPTIONS),
    range: (request) => client.range(request, CALL_OPTIONS),
    txn: (request) => client.txn(request, CALL_OPTIONS),
    compact: (request) => client.compact(request, CALL_OPTIONS),
    leaseGrant: (request) => client.leaseGrant(request, CALL_OPTIONS),
    leaseRevoke: (request) => client.leaseRevoke(request, CALL_OPTIONS),
    leaseKeepAlive: (id) => within(clock, client.leaseKeepAlive(id)),
  };
}

function within<T>(clock: Clock, promise: Promise<T>): Promise<T> {
  const patience = clock
    .sleep(TIMEOUT_MS)
    .then(() => Promise.reject(new Error('timed out waiting for a response')));
  return Promise.race([promise, patience]);
}

/** Whether the error guarantees that the request had no effect. */
function isRefusal(err: unknown): boolean {
  return isRpcError(err) && REFUSALS.has(err.code) && err.details.startsWith('etcdserver: ');
}

const REFUSALS = new Set<number>([
  StatusCode.INVALID_ARGUMENT,
  StatusCode.NOT_FOUND,
  StatusCode.FAILED_PRECONDITION,
  StatusCode.OUT_OF_RANGE,
]);
