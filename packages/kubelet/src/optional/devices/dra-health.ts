import { isDeepStrictEqual } from 'node:util';
import type { Clock, Timer } from '@kubelab/component-base';
import { TIMER_MS_MAX } from '@kubelab/component-base';
import { loadProto } from '@kubelab/rpc';
import type { Channel } from '@kubelab/rpc/client';

type Health = 'Healthy' | 'Unhealthy' | 'Unknown';

export interface DeviceHealth {
  readonly health: Health;
  readonly message?: string;
}

/** The supported versions of the health service, newest first. Their messages are the same. */
export const HEALTH_SERVICES = ['v1.DRAResourceHealth', 'v1alpha1.DRAResourceHealth'];
/**
 * A device's health becomes unknown after this long without a report, unless the driver specifies another
 * timeout.
 */
const HEALTH_TIMEOUT_MS = 30_000;
const RETRY_MS = 5_000;
const MESSAGE_BYTES_MAX = 1024;

/** Indexed by the protocol's enum values. */
const HEALTH: readonly Health[] = ['Unknown', 'Healthy', 'Unhealthy'];

interface News {
  readonly devices?: readonly {
    readonly device?: { readonly poolName: string; readonly deviceName: string };
    readonly health: number;
    readonly message?: string;
    readonly healthCheckTimeoutSeconds?: number | bigint;
  }[];
}

interface Report {
  readonly status: DeviceHealth;
  readonly untilMs: number;
}

interface Options {
  readonly channel: Channel;
  readonly service: string;
  readonly clock: Clock;
  readonly onChange: () => void;
}

/** Tracks the device health that a driver reports. */
export class DraHealth {
  readonly #options: Options;
  /** The latest reports, keyed by pool and device. */
  #known: ReadonlyMap<string, Report> = new Map();
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: Options) {
    this.#options = options;
    this.#watch();
  }

  of(pool: string, device: string): DeviceHealth | undefined {
    return this.#known.get(`${pool}/${device}`)?.status;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #watch(): void {
    const service = loadProto('dra-health-v1').service(this.#options.service);
    const stream = this.#options.channel.serverStream<News>(service, 'NodeWatchResources', {});
    let isOver = false;
    const end = () => {
      if (isOver || this.#isClosed) return;
      isOver = true;
      this.#learn(new Map());
      this.#wait(RETRY_MS, () => this.#watch());
    };
    stream.on('error', end).on('end', end);
    stream.on('data', ({ devices = [] }: News) => {
      if (this.#isClosed) return;
      const nowMs = this.#options.clock.monotonic();
      const reports = devices.map(({ device, health, message, healthCheckTimeoutSeconds: seconds = 0 }) => {
        const forMs = seconds > 0 ? Math.min(Number(seconds) * 1000, TIMER_MS_MAX) : HEALTH_TIMEOUT_MS;
        const status = {
          health: HEALTH[health] ?? 'Unknown',
          ...(message && { message: truncate(message) }),
        };
        const report = { status, untilMs: nowMs + forMs };
        return [`${device?.poolName}/${device?.deviceName}`, report] as const;
      });
      this.#keepFresh(new Map([...this.#known, ...reports]));
    });
  }

  /** Drops the expired reports, and sets a timer to run again when the next one expires. */
  #keepFresh(reports: ReadonlyMap<string, Report>): void {
    const nowMs = this.#options.clock.monotonic();
    const fresh = [...reports].filter(([, { untilMs }]) => untilMs > nowMs);
    this.#learn(new Map(fresh));
    if (fresh.length === 0) return;
    const nextMs = Math.min(...fresh.map(([, { untilMs }]) => untilMs));
    this.#wait(nextMs - nowMs, () => this.#keepFresh(this.#known));
  }

  #wait(ms: number, then: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.setTimer(ms, then);
  }

  #learn(now: ReadonlyMap<string, Report>): void {
    const before = this.#known;
    this.#known = now;
    const isSame =
      now.size === before.size &&
      [...now].every(([id, { status }]) => isDeepStrictEqual(before.get(id)?.status, status));
    if (!isSame) this.#options.onChange();
  }
}

/**
 * Truncates a message to `MESSAGE_BYTES_MAX`, because the API server rejects a pod status with a longer
 * message.
 */
function truncate(message: string): string {
  if (Buffer.byteLength(message) <= MESSAGE_BYTES_MAX) return message;
  const { read } = new TextEncoder().encodeInto(message, new Uint8Array(MESSAGE_BYTES_MAX - '...'.length));
  return `${message.slice(0, read)}...`;
}
