import { errors, FlowSchema, PriorityLevelConfiguration } from '@kubelab/api';
import { type Clock, Metrics } from '@kubelab/component-base';
import { isLongRunning, type RequestInfo } from '../core/request-info.ts';
import type { User } from '../core/user.ts';
import type { Lookup } from '../objects/lookup.ts';
import { OutsideWaits } from '../request/outside-waits.ts';
import { flowOf, inOrder, schemaFor } from './classify.ts';
import { FlowMetrics } from './flow-metrics.ts';
import { flowKey, Level, type RequestRecord } from './level.ts';
import { WaitingRoom } from './waiting-room.ts';

export interface FlowControlOptions {
  readonly lookup: Lookup;
  readonly clock: Clock;
  readonly metrics?: Metrics;
  /** The sum of `--max-requests-inflight` and `--max-mutating-requests-inflight`. */
  readonly requestsMax: number;
  /** Estimated bytes of all objects that a list request reads. */
  readonly listBytes?: (info: RequestInfo) => number;
  /** Called shortly after schemas or levels have changed. */
  readonly onChange?: () => void;
}

/** Permission for one request to run. */
export interface Seat {
  /** Response headers that identify the FlowSchema and the priority level. */
  readonly headers: Readonly<Record<string, string>>;
  /** How long the request waited in a queue. */
  readonly queuedMs?: number;
  /** Runs the request's code. The seat is free while that code is in `waitOutside`. */
  run<T>(serve: () => Promise<T>): Promise<T>;
  /** Releases the seat, so that a waiting request can run. */
  leave(): void;
}

interface Entering {
  readonly level: Level;
  readonly schema: FlowSchema;
  readonly record: RequestRecord;
}

const READING = new Set(['get', 'list', 'head', 'options']);
/**
 * As in upstream, a list request takes one seat for each 100 kB that it reads. It takes at most ten seats,
 * because large responses are streamed.
 */
const BYTES_PER_SEAT = 100_000;
const LIST_SEATS_MAX = 10;
/** As in upstream, a request may spend this fraction of its time limit in a queue. */
const WAIT_SHARE = 0.25;
/**
 * Limits the requests of a priority level that wait for other programs, in proportion to the seats that it
 * may use. By default, one flow may then have 600 such requests, which is upstream's total number of seats.
 */
const WAITING_PER_SEAT = 10;

const tooManyRequests = () => errors.tooManyRequests('Too many requests, please try again later.', 1);

/**
 * Priority and fairness: FlowSchemas assign requests to priority levels, and PriorityLevelConfigurations
 * limit how many requests run at the same time.
 * Invariants
 *   FLOW-1  a client that sends too many requests delays only its own requests, and gets a 429; leases and
 *           probes have their own seats
 */
export class FlowController {
  readonly #options: FlowControlOptions;
  #levels = new Map<string, Level>();
  #schemas: FlowSchema[] = [];
  #version = '';
  #readOnly = 0;
  #mutating = 0;
  readonly #metrics: FlowMetrics;
  readonly #waitingWithoutSeat = new WaitingRoom();

  constructor(options: FlowControlOptions) {
    this.#options = options;
    this.#metrics = new FlowMetrics(options.metrics ?? new Metrics(), this);
  }

  get readOnly(): number {
    return this.#readOnly;
  }

  get mutating(): number {
    return this.#mutating;
  }

  /**
   * Returns a seat (a concurrency slot) immediately if one is free. Otherwise returns a promise that resolves
   * when the request gets a seat. Throws a 429 error if the request is rejected.
   */
  enter(info: RequestInfo, user: User, { totalMs } = { totalMs: 60_000 }): Seat | Promise<Seat> {
    if (isLongRunning(info))
      return { headers: {}, run: (serve) => this.runWithoutSeat(user, serve), leave: () => undefined };
    this.#refresh();
    const schema = schemaFor(this.#schemas, user, info);
    const level =
      this.#levels.get(schema?.spec?.priorityLevelConfiguration.name ?? '') ?? this.#levels.get('catch-all');
    // Priority levels are only missing while the server is starting up.
    if (level === undefined || schema === undefined) return this.#seat(info);
    const record: RequestRecord = {
      schema: schema.metadata.name,
      flow: flowOf(schema, user, info),
      user: user.name,
      info,
      width: this.#widthOf(level, info),
      arrivedMs: this.#options.clock.now(),
      queueIndex: -1,
    };
    const request = { level, schema, record };
    if (level.isExempt || (level.waitingCount === 0 && this.#hasRoom(level, record.width)))
      return this.#seat(info, request);
    return this.#wait(request, totalMs * WAIT_SHARE);
  }

  /**
   * Runs code that takes no seat: authentication (without a `user`), or the start of a long-running request.
   * The number of such requests that wait for other programs is still limited.
   */
  runWithoutSeat<T>(user: User | undefined, serve: () => Promise<T>): Promise<T> {
    const reserve = () => {
      const placesMax = WAITING_PER_SEAT * this.#options.requestsMax;
      const release = this.#waitingWithoutSeat.enter(user?.name ?? '', placesMax);
      if (release === undefined) throw tooManyRequests();
      return release;
    };
    return new OutsideWaits({ reserve }).run(serve);
  }

  /** The priority levels, sorted by name. */
  get levels(): readonly Level[] {
    this.#refresh();
    return [...this.#levels.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Returns the number of seats that the request occupies. The number is capped, so that a single request
   * always fits in its priority level.
   */
  #widthOf(level: Level, info: RequestInfo): number {
    if (info.verb !== 'list' || info.name !== '') return 1;
    const seats = Math.ceil((this.#options.listBytes?.(info) ?? 0) / BYTES_PER_SEAT);
    return Math.max(1, Math.min(seats, LIST_SEATS_MAX, Math.floor(level.nominal / 2)));
  }

  #seat(info: RequestInfo, entering?: Entering): Seat {
    const isReading = READING.has(info.verb);
    if (isReading) this.#readOnly++;
    else this.#mutating++;
    const count = () => {
      if (isReading) this.#readOnly--;
      else this.#mutating--;
    };
    if (entering === undefined) return { headers: {}, run: (serve) => serve(), leave: count };
    const { level, schema, record } = entering;
    record.startedMs = this.#options.clock.now();
    level.start(record);
    const queuedMs = record.queueIndex < 0 ? 0 : record.startedMs - record.arrivedMs;
    this.#metrics.started(level, record, queuedMs);
    return {
      queuedMs,
      headers: {
        'x-kubernetes-pf-flowschema-uid': schema.metadata.uid,
        'x-kubernetes-pf-prioritylevel-uid': level.uid,
      },
      run: (serve) => this.#outsideWaits(entering).run(serve),
      leave: () => {
        count();
        level.end(record);
        this.#metrics.ended(level, record, this.#options.clock.now());
        this.#startWaiting();
      },
    };
  }

  #outsideWaits({ level, record }: Entering): OutsideWaits {
    const { width } = record;
    return new OutsideWaits({
      reserve: () => {
        // Exempt requests have no limit, but are counted, because their webhook needs queue places too
        // (WAIT-3).
        const seats = level.isExempt ? Infinity : Math.min(level.seatsMax, this.#options.requestsMax);
        const release = level.waitingRoom.enter(flowKey(record), WAITING_PER_SEAT * seats);
        if (release !== undefined) return release;
        level.totals.rejected++;
        this.#metrics.rejectedWhileRunning(level, record);
        throw tooManyRequests();
      },
      // A request takes its seats back even if the level is full, because it may hold a lock that the seated
      // requests need. Queued requests then wait until the level is below its limit again.
      onWaiting: (isWaiting) => {
        level.resize(record, isWaiting ? 0 : width);
        if (isWaiting) this.#startWaiting();
      },
    });
  }

  /** Counts the requests of other flows that wait for another program, which may call the API (WAIT-3). */
  #waitingInOtherFlows(record: RequestRecord): number {
    const flow = flowKey(record);
    return this.#levels.values().reduce((sum, { waitingRoom }) => sum + waitingRoom.countOthers(flow), 0);
  }

  #wait(request: Entering, waitMaxMs: number): Promise<Seat> {
    const { level, record } = request;
    return new Promise((resolve, reject) => {
      const give = () => {
        timer.cancel();
        resolve(this.#seat(record.info, request));
      };
      const takeOut = level.enqueue(record, give, this.#waitingInOtherFlows(record));
      const refuse = (reason: string) => {
        this.#metrics.rejected(level, record, reason, this.#options.clock.now());
        reject(tooManyRequests());
      };
      const timer = this.#options.clock.setTimer(waitMaxMs, () => {
        takeOut?.();
        level.totals.timedOut++;
        refuse('time-out');
      });
      if (takeOut !== undefined) return;
      timer.cancel();
      level.totals.rejected++;
      refuse('queue-full');
    });
  }

  /**
   * Returns whether the level has `width` seats available. A level can always use its nominal seats, and can
   * borrow seats that other levels lend.
   */
  #hasRoom(level: Level, width: number): boolean {
    if (level.inUse + width <= level.nominal) return true;
    if (level.inUse + width > level.seatsMax) return false;
    let taken = 0;
    for (const other of this.#levels.values())
      taken += (other.isExempt ? 0 : other.inUse) + (other === level ? 0 : other.reserved);
    return taken + width <= this.#options.requestsMax;
  }

  #startWaiting(): void {
    for (const level of this.#levels.values()) {
      while (level.waitingCount > 0 && this.#hasRoom(level, level.nextWidth)) {
        const start = level.next();
        if (start === undefined) break;
        start();
      }
    }
  }

  /** Updates the levels from the current objects. Requests in progress are kept. */
  #refresh(): void {
    const { lookup, requestsMax } = this.#options;
    const version = `${lookup.cache(FlowSchema).version}/${lookup.cache(PriorityLevelConfiguration).version}`;
    if (version === this.#version) return;
    this.#version = version;
    if (this.#options.onChange !== undefined) setImmediate(this.#options.onChange);
    this.#schemas = inOrder(lookup.list(FlowSchema));
    const levels = new Map<string, Level>();
    for (const configuration of lookup.list(PriorityLevelConfiguration)) {
      const level = this.#levels.get(configuration.metadata.name);
      const isSame = level !== undefined && level.specText === JSON.stringify(configuration.spec);
      levels.set(configuration.metadata.name, isSame ? level : new Level(configuration));
    }
    // Start the requests that are queued at a removed or changed level, so that they do not wait forever.
    for (const [name, level] of this.#levels) {
      if (levels.get(name) === level) continue;
      for (let start = level.next(); start !== undefined; start = level.next()) start();
    }
    const sum = [...levels.values()].reduce((total, { shares }) => total + shares, 0);
    for (const level of levels.values())
      level.nominal = Math.ceil((requestsMax * level.shares) / Math.max(1, sum));
    this.#levels = levels;
  }
}
