import { type Clock, type Metrics, must } from '@kubelab/component-base';
import type { GrpcServer, RpcHandler, ServiceDefinition, ServiceHandlers } from '@kubelab/rpc';
import { CallCounts, counted } from './call-counts.ts';

/** One RPC with the codecs of its messages. */
export type Rpc = {
  readonly encode: (response: unknown) => Uint8Array;
  readonly decode: (request: Buffer) => unknown;
} & RpcHandler<unknown, unknown>;

const KINDS = ['unary', 'serverStream', 'bidi'] as const;
/** Size of the flag and the length before each gRPC message. */
const PREFIX_BYTES = 5;

/**
 * All RPCs of a member by path (`/etcdserverpb.KV/Range`), with counters. They are served by the gRPC server
 * and by HTTP.
 */
export class RpcTable implements Pick<GrpcServer, 'addService'> {
  readonly counts = new Map<string, CallCounts>();
  /** The registry for durations, which are only measured with `--metrics=extensive`. */
  readonly #timings: Metrics | undefined;
  readonly #clock: Clock;
  readonly #rpcs = new Map<string, Rpc>();
  readonly #services: (readonly [ServiceDefinition, ServiceHandlers])[] = [];

  constructor({ clock, timings }: { readonly clock: Clock; readonly timings: Metrics | undefined }) {
    this.#clock = clock;
    this.#timings = timings;
  }

  addService(definition: ServiceDefinition, handlers: ServiceHandlers): void {
    const all = { unary: {}, serverStream: {}, bidi: {} } satisfies ServiceHandlers;
    const encoded: Record<string, ServiceDefinition[string]> = { ...definition };
    for (const kind of KINDS) {
      for (const [name, plain] of Object.entries(handlers[kind] ?? {})) {
        const method = must(definition[name], `RPC ${name}`);
        const counts = new CallCounts(method.path, kind, this.#timings);
        this.counts.set(method.path, counts);
        const handler = counted(plain, counts, this.#clock);
        const encode = (response: unknown): Buffer => counts.sends(method.responseSerialize(response));
        const decode = (bytes: Buffer): unknown => method.requestDeserialize(counts.receives(bytes));
        // The cast is needed because the handler's type depends on `kind`, and its message types depend on
        // the proto file.
        this.#rpcs.set(method.path, { kind, handler, encode, decode } as Rpc);
        Object.assign(all[kind], { [name]: handler });
        const { responseFrame } = method;
        encoded[name] = {
          ...method,
          responseSerialize: encode,
          requestDeserialize: decode,
          ...(responseFrame && {
            responseFrame: (response) => counts.sends(responseFrame(response), PREFIX_BYTES),
          }),
        };
      }
    }
    this.#services.push([encoded, all]);
  }

  /** Adds all services to a server. */
  serveBy(server: Pick<GrpcServer, 'addService'>): void {
    for (const [definition, handlers] of this.#services) server.addService(definition, handlers);
  }

  get(path: string): Rpc | undefined {
    return this.#rpcs.get(path);
  }
}
