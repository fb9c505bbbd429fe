import type { X509Certificate } from 'node:crypto';

/** Information about a call and its client, which every server passes to handlers in the same form. */
export interface CallInfo {
  /** `/etcdserverpb.KV/Range` */
  readonly path: string;
  /**
   * Returns the first value of a metadata key. `name` must be lowercase. `-bin` values remain base64-encoded,
   * as on the wire.
   */
  header(name: string): string | undefined;
  /** Returns each metadata key with its first value. */
  headers(): Iterable<readonly [name: string, value: string]>;
  /** The common name of the client's certificate, which was verified in the handshake. */
  readonly clientCommonName: string | undefined;
  readonly clientCertificate: X509Certificate | undefined;
  /** The call's deadline on the monotonic clock, or undefined if the client set none. */
  readonly deadlineMs: number | undefined;
  /**
   * Aborted when the client disconnects or cancels, or when its deadline passes. The response is then no
   * longer needed.
   */
  readonly signal: AbortSignal;
  /** Address and port of the other end. */
  readonly peer: string;
}

/**
 * A call in which the requests, the responses or both are streamed. A handler must read the requests in only
 * one way: by iterating or with `onMessage`. Iterating applies backpressure to the client.
 */
export interface ServerStream<Req, Res> extends CallInfo, AsyncIterable<Req> {
  /** Calls `listener` with every request in order, from the first on. */
  onMessage(listener: (request: Req) => void): void;
  /**
   * Resolves when no request will follow: the client has half-closed the stream or disconnected. Never
   * rejects.
   */
  readonly ended: Promise<void>;
  /**
   * Returns false if the client is slow, in which case the caller should wait for `drained`. Has no effect
   * once the client has disconnected.
   */
  write(response: Res): boolean;
  /**
   * Resolves when the stream can accept more messages, or when the client has disconnected. Never rejects.
   */
  drained(): Promise<void>;
  /** True if the client has disconnected or has received the complete response. */
  readonly isOver: boolean;
}

/**
 * A thrown error becomes the call's status. It can be an `RpcError`, or any error with gRPC's `code` and
 * `details`.
 */
export type UnaryHandler<Req, Res> = (request: Req, call: CallInfo) => Promise<Res> | Res;
/** The stream ends when the handler returns. An error that it throws becomes the status. */
export type ServerStreamHandler<Req, Res> = (
  request: Req,
  stream: ServerStream<unknown, Res>,
) => Promise<void>;
/**
 * The handler of a bidirectional streaming RPC. Client-streaming RPCs also use this type, and write a single
 * response.
 */
export type BidiHandler<Req, Res> = (stream: ServerStream<Req, Res>) => Promise<void>;

/** A handler together with the kind of RPC that it serves. */
export type RpcHandler<Req, Res> =
  | { readonly kind: 'unary'; readonly handler: UnaryHandler<Req, unknown> }
  | { readonly kind: 'serverStream'; readonly handler: ServerStreamHandler<Req, Res> }
  | { readonly kind: 'bidi'; readonly handler: BidiHandler<Req, Res> };

/** The handlers of a service, keyed by RPC name. An RPC without a handler returns UNIMPLEMENTED. */
export interface ServiceHandlers {
  // The request and response types come from the proto file; each service declares them in its own interface.
  readonly unary?: Readonly<Record<string, UnaryHandler<never, unknown>>>;
  readonly serverStream?: Readonly<Record<string, ServerStreamHandler<never, never>>>;
  readonly bidi?: Readonly<Record<string, BidiHandler<never, never>>>;
}
