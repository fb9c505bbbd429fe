import { fnv1a32, type PriorityLevelConfiguration } from '@kubelab/api';
import type { RequestInfo } from '../core/request-info.ts';
import { WaitingRoom } from './waiting-room.ts';

/** A waiting or running request, recorded for the debug endpoints. */
export interface RequestRecord {
  readonly schema: string;
  /** The flow distinguisher. */
  readonly flow: string;
  readonly user: string;
  readonly info: RequestInfo;
  /** The number of seats that the request occupies. It is 0 while the request waits for another program. */
  width: number;
  readonly arrivedMs: number;
  /** When the request started running, or undefined while it is queued. */
  startedMs?: number;
  /** The index of the request's queue, or -1 if the request was never queued. */
  queueIndex: number;
}

/** Identifies a request's flow. Flows of different FlowSchemas may have the same user or namespace. */
export const flowKey = ({ schema, flow }: RequestRecord): string => `${schema}/${flow}`;

interface Waiting {
  readonly start: () => void;
  readonly request: RequestRecord;
}

interface Queue {
  readonly index: number;
  readonly waiting: Waiting[];
  /**
   * The total number of seats used by requests dispatched from this queue. The queue with the lowest total is
   * served next.
   */
  served: number;
}

/**
 * A priority level, which limits the number of concurrent requests and queues the excess. Each flow uses only
 * a few of the queues, so a flow with too many requests cannot fill the other queues.
 */
export class Level {
  readonly name: string;
  readonly uid: string;
  /** The spec that the level was created from. It is used to detect changes. */
  readonly specText: string;
  /** Number of seats that are always available to the level. */
  nominal = 0;
  /** The share of seats that other levels may borrow. */
  readonly lendableShare: number;
  /** The borrowing limit, as a fraction of the level's own seats. Undefined if there is no limit. */
  readonly #borrowingShare: number | undefined;
  readonly shares: number;
  readonly isExempt: boolean;
  readonly #queues: Queue[];
  readonly executing = new Set<RequestRecord>();
  /** The running requests that wait for another program, or have done so. */
  readonly waitingRoom = new WaitingRoom();
  /** Request counts since the level was created. */
  readonly totals = { dispatched: 0, rejected: 0, timedOut: 0 };
  readonly #handSize: number;
  readonly #lengthMax: number;
  inUse = 0;
  waitingCount = 0;
  #turn = 0;

  constructor({ metadata, spec }: PriorityLevelConfiguration) {
    this.name = metadata.name;
    this.uid = metadata.uid;
    this.specText = JSON.stringify(spec);
    this.isExempt = spec?.type === 'Exempt';
    const { limited, exempt } = spec ?? {};
    this.shares =
      (this.isExempt ? exempt?.nominalConcurrencyShares : limited?.nominalConcurrencyShares) ??
      (this.isExempt ? 0 : 30);
    this.lendableShare = ((this.isExempt ? exempt?.lendablePercent : limited?.lendablePercent) ?? 0) / 100;
    const borrowingPercent = limited?.borrowingLimitPercent;
    this.#borrowingShare = borrowingPercent === undefined ? undefined : borrowingPercent / 100;
    const queuing =
      limited?.limitResponse?.type === 'Queue' ? (limited.limitResponse.queuing ?? {}) : undefined;
    this.#queues = Array.from({ length: queuing === undefined ? 0 : (queuing.queues ?? 64) }, (_, index) => ({
      index,
      waiting: [],
      served: 0,
    }));
    this.#handSize = queuing?.handSize ?? 8;
    this.#lengthMax = queuing?.queueLengthLimit ?? 50;
  }

  get queues(): readonly Readonly<Queue>[] {
    return this.#queues;
  }

  /** The number of unused seats that the level may not lend to other levels. */
  get reserved(): number {
    return Math.max(0, this.nominal * (1 - this.lendableShare) - this.inUse);
  }

  /** The number of seats that the level may use, including borrowed ones. */
  get seatsMax(): number {
    if (this.#borrowingShare === undefined) return Number.POSITIVE_INFINITY;
    return this.nominal + Math.round(this.nominal * this.#borrowingShare);
  }

  /** Marks the request as running, and counts its seats as in use. */
  start(request: RequestRecord): void {
    this.inUse += request.width;
    this.totals.dispatched++;
    this.executing.add(request);
  }

  resize(request: RequestRecord, width: number): void {
    this.inUse += width - request.width;
    request.width = width;
  }

  end(request: RequestRecord): void {
    this.inUse -= request.width;
    this.executing.delete(request);
  }

  /**
   * Adds the request to the shortest of its flow's queues, and returns a function that removes it. Returns
   * undefined if that queue is full. `extraPlaces` is divided among the flow's queues, in addition to their
   * configured length.
   */
  enqueue(request: RequestRecord, start: () => void, extraPlaces: number): (() => void) | undefined {
    const hand = this.#hand(flowKey(request));
    const queue = hand.toSorted((a, b) => a.waiting.length - b.waiting.length)[0];
    const lengthMax = this.#lengthMax + extraPlaces / hand.length;
    if (queue === undefined || queue.waiting.length >= lengthMax) return undefined;

    // If the queue was empty, advance its `served` count, so that idle time does not give it priority over
    // the other queues.
    if (queue.waiting.length === 0) queue.served = Math.max(queue.served, this.#turn);
    request.queueIndex = queue.index;
    const one: Waiting = { start, request };
    queue.waiting.push(one);
    this.waitingCount++;
    return () => {
      const index = queue.waiting.indexOf(one);
      if (index < 0) return;
      queue.waiting.splice(index, 1);
      this.waitingCount--;
    };
  }

  /**
   * Dequeues the next request. It is taken from the queue whose requests have used the fewest seats so far.
   */
  next(): (() => void) | undefined {
    const chosen = this.#nextQueue();
    const one = chosen?.waiting.shift();
    if (chosen === undefined || one === undefined) return undefined;
    this.waitingCount--;
    this.#turn = chosen.served;
    chosen.served += one.request.width;
    return one.start;
  }

  /** Number of seats that the next request takes. */
  get nextWidth(): number {
    return this.#nextQueue()?.waiting[0]?.request.width ?? 1;
  }

  #nextQueue(): Queue | undefined {
    let chosen: Queue | undefined;
    for (const queue of this.#queues)
      if (queue.waiting.length > 0 && (chosen === undefined || queue.served < chosen.served)) chosen = queue;
    return chosen;
  }

  /**
   * Returns a flow's queues, chosen by shuffle sharding: a flow always maps to the same queues, and two flows
   * rarely share all their queues.
   */
  #hand(flow: string): Queue[] {
    const hand = new Set<Queue>();
    const bytes = Buffer.from(flow);
    const size = Math.min(this.#handSize, this.#queues.length);
    for (let seed = 1; hand.size < size; seed++) {
      const queue = this.#queues[fnv1a32(bytes, seed * 0x9e3779b1) % this.#queues.length];
      if (queue !== undefined) hand.add(queue);
    }
    return [...hand];
  }
}
