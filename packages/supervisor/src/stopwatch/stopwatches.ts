import { randomUUID } from 'node:crypto';
import { errorMessage } from '@kubelab/component-base';
import { FAULTS } from '@kubelab/inspect/members';
import type { Timing } from '@kubelab/inspect/stopwatch';
import type { LabAccess } from '@kubelab/lab';
import { type Announcement, followAnnouncements, publishStopwatches } from '@kubelab/lab/fault-log';
import type { Connection } from '../cluster/follow-list.ts';
import { memberReader } from '../control/lab-control.ts';
import { StoreReader } from '../control/store-status.ts';
import { FaultTimer, type TimerDeps } from './fault-timer.ts';
import { observe } from './observe.ts';

/** Each running stopwatch has its own copy of the cluster's pods. */
const KEPT_MAX = 4;

/** Times the faults that are announced in the lab's fault log, and publishes the results next to it. */
export class Stopwatches {
  readonly #lab: LabAccess;
  readonly #deps: TimerDeps;
  readonly #connection: Connection;
  #timers: readonly FaultTimer[] = [];
  #writing = Promise.resolve();
  #isWriteDue = false;
  #isStopped = false;
  #unfollow: (() => void) | undefined;

  constructor(lab: LabAccess, connection: Connection) {
    const store = new StoreReader(async () => lab.etcd(await lab.open()));
    const readMembers = memberReader(connection.clock);
    this.#lab = lab;
    this.#connection = connection;
    this.#deps = {
      clock: connection.clock,
      members: async () => readMembers(await lab.open()),
      observe: (member, signal) => observe(connection, store, member, signal),
      onChange: () => this.#publish(),
    };
  }

  /** The latest faults, oldest first. */
  get timings(): Timing[] {
    return this.#timers.flatMap(({ timing }) => timing ?? []);
  }

  async start(): Promise<void> {
    this.#unfollow = await followAnnouncements(this.#lab.images, (each) =>
      // After a reset, earlier faults are no part of the lab's history.
      'id' in each ? this.#hear(each) : this.#drop(() => true),
    );
    this.#publish();
  }

  stop(): void {
    this.#isStopped = true;
    this.#unfollow?.();
    for (const timer of this.#timers) timer.stop();
    this.#connection.api.close();
  }

  /** Times a fault that nobody has announced, such as `docker compose kill`. */
  notice(member: string, what: string, happenedMs: number): void {
    const isExpected = this.#timers.some(
      (timer) => !timer.isOver && (!timer.isConfirmed || timer.member === member),
    );
    if (!isExpected) this.#begin({ id: randomUUID(), member, what, happenedMs });
  }

  #hear({ id, operation, member, outcome }: Announcement): void {
    const timer = this.#timers.find((each) => each.id === id);
    if (outcome === undefined) this.#begin({ id, member, what: FAULTS[operation] ?? operation });
    else if (outcome === 'done') this.#confirm(timer);
    else this.#drop((each) => each === timer);
  }

  #begin(fault: ConstructorParameters<typeof FaultTimer>[1]): void {
    const spare = this.#timers.find(({ isOver }) => isOver) ?? this.#timers[0];
    if (this.#timers.length >= KEPT_MAX) this.#drop((each) => each === spare);
    this.#timers = [...this.#timers, new FaultTimer(this.#deps, fault)];
  }

  #confirm(timer: FaultTimer | undefined): void {
    for (const earlier of this.#timers)
      if (earlier !== timer && earlier.member === timer?.member && earlier.isConfirmed)
        earlier.stop(`Another fault of ${earlier.member} has stopped this stopwatch.`);
    timer?.confirm();
  }

  #drop(isDropped: (timer: FaultTimer) => boolean): void {
    for (const timer of this.#timers.filter(isDropped)) timer.stop();
    this.#timers = this.#timers.filter((timer) => !isDropped(timer));
    this.#publish();
  }

  #publish(): void {
    if (this.#isWriteDue || this.#isStopped) return;
    this.#isWriteDue = true;
    this.#writing = this.#writing
      .then(() => {
        this.#isWriteDue = false;
        const ready = this.#timers.filter(({ isReady }) => isReady).map(({ id }) => id);
        return publishStopwatches(this.#lab.images, { ready, timings: this.timings });
      })
      .catch((error: unknown) =>
        this.#connection.log.debug('could not publish the stopwatch', { err: errorMessage(error) }),
      );
  }
}
