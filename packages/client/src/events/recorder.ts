import { Event, isStatus } from '@kubelab/api';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import type { EventRecorder, KubeClient, RuntimeDeps } from '../types.ts';
import { EventCorrelator, type EventInput, type Verdict } from './correlate.ts';

type Judged = Exclude<Verdict, { action: 'drop' }>;

export interface EventRecorderOptions extends RuntimeDeps {
  /**
   * The value of `event.source.component`, such as `kubelet`, `default-scheduler` or `replicaset-controller`.
   */
  readonly component: string;
  readonly host?: string | undefined;
  /** Once this is aborted, events that have not been sent are dropped. */
  readonly signal?: AbortSignal;
}

/** Events are best effort, so new ones are dropped when this many are pending. */
const PENDING_MAX = 1000;
const SEND_ATTEMPTS_MAX = 4;
const SEND_RETRY_MS = 1_000;

/**
 * Sends events one after the other in the background. Callers do not wait for them, and are not affected if
 * sending fails.
 */
export function createEventRecorder(client: KubeClient, options: EventRecorderOptions): EventRecorder {
  const { clock, log, component, host } = options;
  const correlator = new EventCorrelator();
  const pending: EventInput[] = [];
  let isSending = false;
  let lastName = 0n;

  return {
    event(about, type, reason, message) {
      if (pending.length >= PENDING_MAX) return;
      const { apiVersion, kind = '', metadata, fieldPath } = about;
      const { namespace, name = '', uid, resourceVersion } = metadata;
      const object = { apiVersion, kind, namespace, name, uid, resourceVersion, fieldPath };
      pending.push({ about: object, type, reason, message, nowMs: clock.now() });
      if (!isSending) void sendAll();
    },
  };

  async function sendAll(): Promise<void> {
    isSending = true;
    for (let next = pending.shift(); next !== undefined; next = pending.shift()) await sendWithRetry(next);
    isSending = false;
  }

  async function sendWithRetry(event: EventInput): Promise<void> {
    const verdict = correlator.judge(event);
    if (verdict.action === 'drop') return;
    const newName = () => `${event.about.name}.${uniqueSuffix(event.nowMs)}`;
    // If the response was lost, the retry uses the same name so that the event is not created twice.
    let name = newName();
    let mayBeCreated = false;
    for (let attempt = 1; options.signal?.aborted !== true; attempt++) {
      try {
        return await send(event, verdict, name);
      } catch (error) {
        // If another Event already has this name, retry with a new name. Do not retry after any other error
        // response, such as the one for a terminating namespace.
        const isOthers = isStatus(error, 'AlreadyExists') && !mayBeCreated;
        if ((isStatus(error) && !isOthers) || attempt === SEND_ATTEMPTS_MAX) {
          log.debug('failed to record event', { reason: event.reason, err: errorMessage(error) });
          return;
        }
        if (isOthers) name = newName();
        else {
          mayBeCreated = true;
          await clock.sleep(SEND_RETRY_MS * (0.5 + options.random.float()));
        }
      }
    }
  }

  async function send(event: EventInput, verdict: Judged, newName: string): Promise<void> {
    const namespace = event.about.namespace ?? 'default';
    const { key, message } = verdict;
    if (verdict.action === 'count' && (await countUp(event, verdict))) return;
    await client.create(Event, eventObject(event, message, { name: newName, namespace }));
    correlator.remember(key, { name: newName, namespace, count: 1 });
  }

  /** Increments the `count` of an existing event. Returns false if the event has expired on the server. */
  async function countUp(
    event: EventInput,
    { key, message, series }: Judged & { action: 'count' },
  ): Promise<boolean> {
    const { name, namespace } = series;
    const count = series.count + 1;
    try {
      await client.patch(
        Event,
        { name, namespace },
        { count, lastTimestamp: rfc3339(event.nowMs), message },
        { type: 'merge' },
      );
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
      correlator.forget(key);
      return false;
    }
    correlator.remember(key, { name, namespace, count });
    return true;
  }

  function eventObject(event: EventInput, message: string, metadata: { name: string; namespace: string }) {
    const timestamp = rfc3339(event.nowMs);
    return {
      metadata,
      involvedObject: event.about,
      type: event.type,
      reason: event.reason,
      message,
      count: 1,
      firstTimestamp: timestamp,
      lastTimestamp: timestamp,
      source: host === undefined ? { component } : { component, host },
      reportingComponent: component,
      reportingInstance: host ?? '',
    };
  }

  /**
   * Returns the time in hexadecimal nanoseconds, as in upstream's event names. The clock only has millisecond
   * precision, so random digits are added to prevent collisions.
   */
  function uniqueSuffix(nowMs: number): string {
    const nanos = BigInt(Math.floor(nowMs)) * 1_000_000n + BigInt(Math.floor(options.random.float() * 1e6));
    lastName = nanos > lastName ? nanos : lastName + 1n;
    return lastName.toString(16);
  }
}
