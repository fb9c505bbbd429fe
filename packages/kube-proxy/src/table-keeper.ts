/**
 * Decides when this node's rules are updated. `changed` collects the changes of a short time into one
 * transaction, which applies only the difference. A failed transaction is retried.
 *
 * In Kubernetes: the `syncRunner` that calls `syncProxyRules` in pkg/proxy/nftables/proxier.go.
 *
 * Invariants
 *   PROXY-3  after a failed transaction the whole table is written again, because its state is unknown
 */
import {
  type Clock,
  errorMessage,
  isInternalError,
  type Logger,
  reportInternalError,
  type Timer,
} from '@kubelab/component-base';
import { diffScript, fullScript, isEmpty, removalScript, type RuleSet } from './core/ruleset.ts';

export interface TableKeeperOptions<Rules> {
  /** Compiles the rules from the current contents of the caches. */
  compile(): Rules;
  /** Changes the rules from `before` to `after`. `before` is undefined if the active rules are not known. */
  apply(before: Rules | undefined, after: Rules): Promise<void>;
  /** The table's name for the log, such as `ip kube-proxy`. */
  readonly table: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** The interval of periodic syncs without a change; undefined for none. */
  readonly syncPeriodMs?: number | undefined;
  /** Called after the rules were applied. */
  onApplied?(): Promise<void>;
}

/** Changes within this time are applied in one transaction. */
const GATHER_MS = 10;
const RETRY_MS = 1000;

export class TableKeeper<Rules> {
  readonly #options: TableKeeperOptions<Rules>;
  #applied: Rules | undefined;
  #timer: Timer | undefined;
  #periodTimer: Timer | undefined;
  #syncing: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: TableKeeperOptions<Rules>) {
    this.#options = options;
  }

  /** Reports whether the last change was applied. */
  get isHealthy(): boolean {
    return this.#applied !== undefined;
  }

  /** Schedules a sync. Call this when the caches have changed. */
  changed(): void {
    this.#schedule(GATHER_MS);
  }

  /** Resolves when the current transaction has finished. No further transactions are started. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#syncing;
    this.#timer?.cancel();
    this.#periodTimer?.cancel();
  }

  /** Applies the rules now, or right after the transaction that is under way. */
  async sync(): Promise<void> {
    while (this.#syncing !== undefined) await this.#syncing;
    if (this.#isStopped) return;
    this.#syncing = this.#transact().finally(() => (this.#syncing = undefined));
    await this.#syncing;
  }

  async #transact(): Promise<void> {
    const { table, log, clock, syncPeriodMs } = this.#options;
    this.#periodTimer?.cancel();
    if (syncPeriodMs !== undefined) this.#periodTimer = clock.setTimer(syncPeriodMs, () => this.changed());
    try {
      const rules = this.#options.compile();
      await this.#options.apply(this.#applied, rules);
      this.#applied = rules;
      await this.#options.onApplied?.();
      log.debug('rules applied', { table });
    } catch (error) {
      this.#applied = undefined;
      if (isInternalError(error)) reportInternalError(log, 'applying rules', error, { table });
      else log.error('failed to apply rules', { table, err: errorMessage(error) });
      this.#schedule(RETRY_MS);
    }
  }

  #schedule(afterMs: number): void {
    if (this.#timer !== undefined || this.#isStopped) return;
    this.#timer = this.#options.clock.setTimer(afterMs, () => {
      this.#timer = undefined;
      if (this.#syncing !== undefined) this.#schedule(GATHER_MS);
      else void this.sync();
    });
  }
}

/**
 * Returns a function that updates one nftables table from one state to the next. `run` executes a script for
 * `nft -f` as one transaction.
 */
export function nftApplier(table: string, run: (script: string) => Promise<void>) {
  return async (before: RuleSet | undefined, after: RuleSet): Promise<void> => {
    const script = scriptFor(table, before, after);
    if (script !== '') await run(script);
  };
}

function scriptFor(table: string, before: RuleSet | undefined, after: RuleSet): string {
  if (isEmpty(after)) return before !== undefined && isEmpty(before) ? '' : removalScript(table);
  return before === undefined || isEmpty(before)
    ? fullScript(table, after)
    : diffScript(table, before, after);
}
