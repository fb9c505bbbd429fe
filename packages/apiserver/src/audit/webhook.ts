import { parseExactJson } from '@kubelab/api/server';
import { counter, type Timer } from '@kubelab/component-base';
import type { Context } from '../context.ts';
import { JsonClient, type Remote } from '../outbound/json-client.ts';
import type { AuditSink } from './audit.ts';

export interface AuditWebhookOptions {
  readonly remote: Remote;
  /** Largest number of events in one request. */
  readonly batchMax: number;
  readonly maxWaitMs: number;
}

type WebhookDeps = Pick<Context<unknown>, 'clock' | 'log' | 'metrics'>;

const ERRORS = counter('apiserver_audit_error_total', 'Audit events that the webhook backend has dropped.', [
  'plugin',
]);
const EVENTS_WAITING_MAX = 10_000;
const TIMEOUT_MS = 30_000;
const TRIES_MAX = 4;
const FIRST_PAUSE_MS = 1000;

/**
 * Sends audit events to a webhook in batches, without delaying API requests. If the webhook is unavailable
 * for a long time, new events are dropped, and the number of dropped events is logged.
 */
export class AuditWebhook implements AuditSink {
  readonly #options: AuditWebhookOptions;
  readonly #deps: WebhookDeps;
  readonly #client: JsonClient;
  readonly #waiting: string[] = [];
  #timer: Timer | undefined;
  #isSending = false;
  #droppedCount = 0;

  constructor(options: AuditWebhookOptions, deps: WebhookDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#client = new JsonClient(options.remote);
  }

  write(line: string): void {
    if (this.#waiting.length >= EVENTS_WAITING_MAX) {
      this.#droppedCount += 1;
      this.#deps.metrics.add(ERRORS, { plugin: 'buffered' });
      return;
    }
    this.#waiting.push(line);
    if (this.#waiting.length >= this.#options.batchMax) void this.#send();
    else this.#timer ??= this.#deps.clock.setTimer(this.#options.maxWaitMs, () => void this.#send());
  }

  /** Makes one attempt to send the buffered events, then closes the client. */
  close(): void {
    this.#timer?.cancel();
    const last = this.#waiting.splice(0);
    const sent = last.length === 0 ? Promise.resolve() : this.#post(last);
    void sent
      .catch((err: unknown) =>
        this.#deps.log.error('failed to send audit events', { err, count: last.length }),
      )
      .finally(() => this.#client.close());
  }

  async #send(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#isSending) return;
    this.#isSending = true;
    const { clock, log } = this.#deps;
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.splice(0, this.#options.batchMax);
      for (let tries = 1; ; tries++) {
        try {
          await this.#post(batch);
          break;
        } catch (error) {
          if (tries < TRIES_MAX) await clock.sleep(FIRST_PAUSE_MS * 2 ** (tries - 1));
          else {
            log.error('failed to send audit events', {
              err: error,
              count: batch.length + this.#droppedCount,
            });
            this.#droppedCount = 0;
            this.#deps.metrics.add(ERRORS, { plugin: 'webhook' }, batch.length);
            break;
          }
        }
      }
    }
    this.#isSending = false;
  }

  async #post(lines: readonly string[]): Promise<void> {
    const items = lines.map((line) => parseExactJson(line) as object);
    await this.#client.send(TIMEOUT_MS, {
      kind: 'EventList',
      apiVersion: 'audit.k8s.io/v1',
      metadata: {},
      items,
    });
  }
}
