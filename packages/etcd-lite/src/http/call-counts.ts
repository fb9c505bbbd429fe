import { type Clock, DEFAULT_BUCKETS, histogram, type Metrics, type Series } from '@kubelab/component-base';
import { rpcErrorFrom } from '@kubelab/rpc';

const GO_TYPES = { unary: 'unary', serverStream: 'server_stream', bidi: 'bidi_stream' } as const;
const HANDLING = histogram(
  'grpc_server_handling_seconds',
  'Time to handle an RPC. It needs `--metrics=extensive`.',
  ['grpc_service', 'grpc_method', 'grpc_type'],
  DEFAULT_BUCKETS,
);

/** Counters of one RPC. They are plain numbers, read when metrics are scraped. */
export class CallCounts {
  readonly labels: Readonly<Record<(typeof HANDLING.labels)[number], string>>;
  readonly seconds: Series | undefined;
  started = 0;
  /** Number of responses by gRPC status code; 0 is success. */
  readonly handled: number[] = [];
  /** Message and byte counts. */
  received = 0;
  receivedBytes = 0;
  sent = 0;
  sentBytes = 0;

  /** `path` is, for example, `/etcdserverpb.KV/Range`. Durations are only measured if `timings` is given. */
  constructor(path: string, kind: keyof typeof GO_TYPES, timings: Metrics | undefined) {
    const [, service = '', method = ''] = path.split('/');
    this.labels = { grpc_service: service, grpc_method: method, grpc_type: GO_TYPES[kind] };
    this.seconds = timings?.series(HANDLING, this.labels);
  }

  /** Number of calls in progress. */
  get running(): number {
    return this.started - this.handled.reduce((sum, each) => sum + each, 0);
  }

  ended(code: number): void {
    this.handled[code] = (this.handled[code] ?? 0) + 1;
  }

  receives<T extends Uint8Array>(message: T): T {
    this.received++;
    this.receivedBytes += message.length;
    return message;
  }

  /**
   * Counts a sent message and returns it. `prefixBytes` is the size of the gRPC prefix (flag and length), if
   * the message already includes the prefix.
   */
  sends<T extends Uint8Array>(message: T, prefixBytes = 0): T {
    this.sent++;
    this.sentBytes += message.length - prefixBytes;
    return message;
  }
}

/** Wraps a handler so that its calls are counted. Its results are passed on unchanged. */
export function counted<A extends unknown[], R>(
  handler: (...args: A) => R,
  counts: CallCounts,
  clock: Clock,
): (...args: A) => R {
  const { seconds } = counts;
  return (...args) => {
    counts.started++;
    const startMs = seconds === undefined ? 0 : clock.monotonic();
    const ended = (code: number): void => {
      counts.ended(code);
      seconds?.observe((clock.monotonic() - startMs) / 1000);
    };
    const succeeded = (): void => ended(0);
    const failed = (error: unknown): void => ended(rpcErrorFrom(error).code);
    let answer: R;
    try {
      answer = handler(...args);
    } catch (error) {
      failed(error);
      throw error;
    }
    if (answer instanceof Promise) void answer.then(succeeded, failed);
    else succeeded();
    return answer;
  };
}
