/**
 * Leader election on a Lease (coordination.k8s.io), as upstream's `tools/leaderelection`.
 * Invariants
 *   LE-1  the lease of another instance is only taken if it has not changed for its whole duration, by this
 *         process's clock
 *   LE-2  every write requires the resourceVersion that was read, so if two instances try to take the lease,
 *         one fails
 *   LE-3  a leader that could not renew within the renew deadline gives up before others may take its lease
 *   LE-4  on a slow machine the lease duration and the renew deadline grow by the same factor; other
 *         instances read the duration from the Lease
 * This does not prevent late writes: a process that was paused (SIGSTOP) beyond its lease may still send one.
 * Therefore all writes of controllers are conditional.
 */
import { isStatus, Lease, qualifiedResource } from '@kubelab/api';
import { assert, errorMessage, msToBeat } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { WatchHealth } from '@kubelab/component-base/watch-health';
import { TransportError } from '../transport/transport.ts';
import type { LeaderElectionOptions } from '../types.ts';
import { annotated, claim, holderOf, isHeld, observe, type Observation } from './lease-record.ts';
import { Pace } from './pace.ts';

const JITTER = 0.2;

/**
 * Runs the election until `signal` is aborted or this instance loses the lease. `onStartedLeading` gets a
 * signal that is aborted when the leadership ends. `onStoppedLeading` is only called if the lease was lost.
 * If `signal` is aborted, the leader releases the lease so that another instance can take it immediately.
 */
export async function runLeaderElection(options: LeaderElectionOptions, signal: AbortSignal): Promise<void> {
  assert(
    options.leaseDurationMs > options.renewDeadlineMs,
    'LE-3',
    'lease duration must exceed renew deadline',
  );
  assert(
    options.renewDeadlineMs > options.retryPeriodMs * (1 + JITTER),
    'LE-3',
    'renew deadline must exceed retry period',
  );
  const { clock, retryPeriodMs, name, identity } = options;
  const log = options.log.child({ lease: name, identity });
  const elector = new Elector(options);

  let dueMs = clock.monotonic();
  const pause = (ms: number) => {
    dueMs = clock.monotonic() + ms;
    return clock.sleep(ms, signal).catch(harmless('only an abort interrupts the sleep'));
  };
  log.info('attempting to acquire leader lease');
  while (!(await elector.tryAcquireOrRenew(dueMs))) {
    await pause(retryPeriodMs * (1 + JITTER * options.random.float()));
    if (signal.aborted) return elector.health.clear();
  }

  log.info('successfully acquired lease');
  elector.recordEvent('became leader');
  const leading = new AbortController();
  options.onStartedLeading(leading.signal);
  while (!signal.aborted && elector.msToDeadline() > 0) {
    await pause(Math.min(msToBeat(clock.now(), retryPeriodMs), elector.msToDeadline()));
    if (signal.aborted) break;
    if (!(await elector.tryAcquireOrRenew(dueMs)) && elector.isLostToAnother()) break;
  }

  leading.abort(new Error('no longer the leader'));
  elector.recordEvent('stopped leading');
  if (signal.aborted) {
    await elector.release();
    return;
  }
  log.error('failed to renew lease', { holder: elector.holder });
  options.onStoppedLeading();
}

class Elector {
  readonly #options: LeaderElectionOptions;
  readonly #pace = new Pace();
  /** An instance that cannot reach its Lease may never start its watches. */
  readonly health: WatchHealth;
  #seen: Observation | undefined;
  #deadlineMs = Number.NEGATIVE_INFINITY;

  constructor(options: LeaderElectionOptions) {
    this.#options = options;
    this.health = new WatchHealth(qualifiedResource(Lease), options);
  }

  get #stretch(): number {
    return this.#pace.stretch(this.#options.leaseDurationMs);
  }
  /**
   * The timeout for one request. It is half of the renew deadline, so that there is time to try a second
   * server.
   */
  get #timeoutMs(): number {
    return (this.#stretch * this.#options.renewDeadlineMs) / 2;
  }

  get holder(): string {
    return this.#seen === undefined ? '' : holderOf(this.#seen);
  }
  isLostToAnother(): boolean {
    return this.holder !== '' && this.holder !== this.#options.identity;
  }
  msToDeadline(): number {
    return this.#deadlineMs - this.#options.clock.monotonic();
  }

  recordEvent(what: string): void {
    if (this.#seen === undefined) return;
    const { events, identity } = this.#options;
    events?.event(this.#seen.lease, 'Normal', 'LeaderElection', `${identity} ${what}`);
  }

  /** Returns true if this instance holds a valid lease. Does not throw for errors of the server. */
  async tryAcquireOrRenew(dueMs: number): Promise<boolean> {
    const { clock, identity, log, leaseDurationMs, renewDeadlineMs } = this.#options;
    try {
      // The lease holder does not need to read the Lease first, because its own last write is the latest
      // version. It therefore sends only one request per retry period.
      if (this.holder !== identity) await this.#look('0');
      const seen = this.#seen;
      const isTaken = seen !== undefined && holderOf(seen) !== identity && isHeld(seen, clock.monotonic());
      if (!isTaken) {
        // Compute the deadline before sending the write. Other instances start timing the lease only when
        // they see the renewal, so this deadline always passes before they consider the lease expired (LE-3).
        const deadlineMs = clock.monotonic() + this.#stretch * renewDeadlineMs;
        // Until the write is confirmed, use the earlier of the old and new deadlines. The write may shorten
        // the lease, and it may take effect even if its response is lost.
        if (this.holder === identity) this.#deadlineMs = Math.min(this.#deadlineMs, deadlineMs);
        await this.#write(seen, this.#stretch * leaseDurationMs);
        this.#deadlineMs = deadlineMs;
      }
      this.#pace.record(clock.monotonic() - dueMs);
      this.health.clear();
      return !isTaken && this.msToDeadline() > 0;
    } catch (error) {
      if (!isStatus(error) && !(error instanceof TransportError)) throw error;
      // When instances start together, all but one of them lose the race for the Lease.
      const hasLostRace = this.holder !== identity && isStatus(error, 'AlreadyExists', 'Conflict');
      log[hasLostRace ? 'debug' : 'info']('lease renewal attempt failed', {
        lease: this.#options.name,
        err: errorMessage(error),
      });
      this.health.failed(error);
      // After a conflict, or a write with an unknown result, the lease is read before it is written again.
      await this.#look().catch(harmless('a write based on a stale lease is rejected with a conflict'));
      return false;
    }
  }

  /** Releases the lease, so that another instance can take over immediately. */
  async release(): Promise<void> {
    const { client, identity, clock, log } = this.#options;
    if (this.#seen === undefined || this.holder !== identity) return;
    const { lease } = this.#seen;
    const spec = { ...claim(lease.spec, identity, 1000, clock.now()), holderIdentity: '' };
    try {
      await client.update(Lease, { ...lease, spec }, { timeoutMs: this.#timeoutMs });
    } catch (error) {
      // Only log the failure, because the lease will expire anyway.
      log.info('failed to release lease', { err: errorMessage(error) });
    }
  }

  /**
   * Reads the lease. With resourceVersion `0` the server responds from its cache, which matters because
   * standby instances poll the lease constantly. A stale response does no harm, because a write based on it
   * fails (LE-2).
   */
  async #look(resourceVersion?: '0'): Promise<void> {
    const { client, namespace, name, clock } = this.#options;
    try {
      const limits = { timeoutMs: this.#timeoutMs, resourceVersion };
      const lease = await client.get(Lease, { namespace, name }, limits);
      this.#seen = observe(this.#seen, lease, clock.monotonic());
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
      this.#seen = undefined;
    }
  }

  async #write(seen: Observation | undefined, leaseDurationMs: number): Promise<void> {
    const { client, namespace, name, identity, clock, annotations } = this.#options;
    const spec = claim(seen?.lease.spec, identity, leaseDurationMs, clock.now());
    const limit = { timeoutMs: this.#timeoutMs };
    // LE-2: the update includes the resourceVersion that was read.
    const lease =
      seen === undefined
        ? await client.create(Lease, { metadata: { name, namespace }, spec }, limit)
        : await client.update(Lease, annotated({ ...seen.lease, spec }, annotations?.()), limit);
    this.#seen = { lease, atMs: clock.monotonic() };
  }
}
