import { errorMessage } from '@kubelab/component-base';

/** gRPC's status codes by name. */
export const StatusCode = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const;
export type StatusName = keyof typeof StatusCode;
export type StatusCode = (typeof StatusCode)[StatusName];

/** A gRPC status. Handlers throw it to return that status, and failed calls reject with it. */
export class RpcError extends Error {
  /** gRPC's status code, e.g. 14 for UNAVAILABLE, or an unknown number from the wire. */
  readonly code: number;
  /** The status message on the wire. */
  readonly details: string;
  constructor(code: number, details: string, options?: ErrorOptions) {
    super(details, options);
    this.name = 'RpcError';
    this.code = code;
    this.details = details;
  }
}

/** The error for a call that never reached a server and is therefore always safe to retry. */
export class UnsentError extends RpcError {}

/** The error text of grpc-js for a call that arrived while the server was closing the connection. */
export const REFUSED = 'Stream refused by server';
/** Its text for the same case, if the request was still being written. */
const REFUSED_WRITE = 'Write error: Stream closed with error code NGHTTP2_REFUSED_STREAM';

/**
 * Reports whether `error` is an `RpcError` with one of the given statuses, or with any status if none are
 * given.
 */
export function isRpcError(error: unknown, ...names: StatusName[]): error is RpcError {
  return (
    error instanceof RpcError && (names.length === 0 || names.some((name) => StatusCode[name] === error.code))
  );
}

/**
 * Returns the name of a status code, such as `UNAVAILABLE` for 14. An unknown code is formatted as a number.
 */
export function statusName(code: number): string {
  return Object.entries(StatusCode).find(([, known]) => known === code)?.[0] ?? String(code);
}

/** Converts a handler's error to an `RpcError`. An error without a status code becomes UNKNOWN. */
export function rpcErrorFrom(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  if (error instanceof Error && 'code' in error && typeof error.code === 'number') {
    const details = 'details' in error && typeof error.details === 'string' ? error.details : error.message;
    return new RpcError(error.code, details === REFUSED_WRITE ? REFUSED : details, { cause: error });
  }
  return new RpcError(StatusCode.UNKNOWN, errorMessage(error), { cause: error });
}

/** Formats a status as Go's gRPC library does: `rpc error: code = NotFound desc = no such image`. */
export function goStatusText({ code, details }: RpcError): string {
  const name = statusName(code).replaceAll(
    /(\w)([A-Z]*)_?/g,
    (_, first: string, rest: string) => first + rest.toLowerCase(),
  );
  return `rpc error: code = ${name.replace('Cancelled', 'Canceled')} desc = ${details}`;
}

/** Rewords the failures that grpc-js describes with its own internals, because users read these messages. */
export function inPlainWords(details: string): string {
  if (details === 'Connection dropped') return 'the connection was lost';
  return /^Deadline exceeded after [\d.]+s/.test(details) ? TIMED_OUT : details;
}

export const TIMED_OUT = 'context deadline exceeded';
