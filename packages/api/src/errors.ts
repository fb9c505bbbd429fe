/**
 * The errors of the API: one class `ApiError`, which contains the `Status` object that clients get. Reasons,
 * codes, messages and details are upstream's (`k8s.io/apimachinery/pkg/api/errors`).
 */
import { errorMessage } from '@kubelab/component-base/errors';
import { type FieldError, fieldErrorBody, fieldErrorsMessage } from './field-errors.ts';
import type { StatusCause, StatusDetails } from './generated/types.ts';

/** The default reason for each HTTP status code. */
const REASON_OF_CODE = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  406: 'NotAcceptable',
  409: 'Conflict',
  410: 'Gone',
  413: 'RequestEntityTooLarge',
  415: 'UnsupportedMediaType',
  422: 'Invalid',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
  504: 'Timeout',
} as const;

export type StatusReason =
  | (typeof REASON_OF_CODE)[keyof typeof REASON_OF_CODE]
  | 'AlreadyExists'
  | 'Expired'
  | 'ServerTimeout'
  | 'StorageReadError';

/** `v1.Status`: the body of every error and of some successful responses. */
export interface Status {
  kind: 'Status';
  apiVersion: 'v1';
  metadata: { resourceVersion?: string | undefined; continue?: string | undefined };
  status: 'Success' | 'Failure';
  message?: string | undefined;
  reason?: StatusReason | undefined;
  details?: StatusDetails | undefined;
  code: number;
}

/** The part of a `ResourceType` that messages need. */
export interface NamedResource {
  readonly group: string;
  readonly resource: string;
}

export interface NamedKind {
  readonly group: string;
  readonly kind: string;
}

const STATUS = { kind: 'Status', apiVersion: 'v1' } as const;

export class ApiError extends Error {
  readonly status: Status;

  constructor(status: Status, options?: { cause?: unknown }) {
    super(status.message ?? status.reason ?? `status ${status.code}`, options);
    this.name = 'ApiError';
    this.status = status;
  }

  get code(): number {
    return this.status.code;
  }

  get reason(): StatusReason | undefined {
    return this.status.reason;
  }

  get retryAfterSeconds(): number | undefined {
    return this.status.details?.retryAfterSeconds;
  }
}

/** Whether `err` is an ApiError with one of the reasons, or with any reason if none is given. */
export function isStatus(err: unknown, ...reasons: StatusReason[]): err is ApiError {
  if (!(err instanceof ApiError)) return false;
  return reasons.length === 0 || (err.reason !== undefined && reasons.includes(err.reason));
}

/**
 * Returns a `catch` handler that turns errors with one of these reasons into undefined, and rethrows all
 * others.
 */
export function ignoring(...reasons: [StatusReason, ...StatusReason[]]): (err: unknown) => undefined {
  return (err) => {
    if (!isStatus(err, ...reasons)) throw err;
  };
}

/** Whether one of the causes has this type, e.g. `NamespaceTerminating`. */
export function hasCause(err: unknown, causeReason: string): boolean {
  return err instanceof ApiError && (err.status.details?.causes ?? []).some((c) => c.reason === causeReason);
}

/**
 * Converts a response to an ApiError, even if the body is not a complete Status, so that callers only have to
 * handle one error type.
 */
export function apiErrorFrom(status: Partial<Status> & { code?: number | undefined }): ApiError {
  const code = status.code ?? 500;
  const reasons: Readonly<Record<number, StatusReason>> = REASON_OF_CODE;
  const reason = status.reason ?? reasons[code];
  return new ApiError({
    ...status,
    ...STATUS,
    metadata: status.metadata ?? {},
    status: 'Failure',
    reason,
    code,
  });
}

function failure(code: number, reason: StatusReason, message: string, details?: StatusDetails): ApiError {
  return new ApiError({
    ...STATUS,
    metadata: {},
    status: 'Failure',
    message,
    reason,
    code,
    ...(details && { details }),
  });
}

/** Formats a resource name for messages, such as `pods` or `deployments.apps`. */
export function qualifiedResource(rt: NamedResource): string {
  return rt.group === '' ? rt.resource : `${rt.resource}.${rt.group}`;
}

/** Formats a kind for `Invalid` errors, such as `Pod` or `Deployment.apps`. */
export function qualifiedKind(rt: NamedKind): string {
  return rt.group === '' ? rt.kind : `${rt.kind}.${rt.group}`;
}

/**
 * Builds the details of a Status, omitting empty fields as Go's `omitempty` does.
 * In most errors `kind` is the plural resource name, such as `pods`. In an `Invalid` error it is the kind,
 * such as `Pod`.
 */
function detailsOf(name: string, group: string, kind: string, rest: StatusDetails = {}): StatusDetails {
  return { ...(name && { name }), ...(group && { group }), ...(kind && { kind }), ...rest };
}

const retryAfter = (seconds?: number) => (seconds === undefined ? undefined : { retryAfterSeconds: seconds });

const STALE_OBJECT =
  'the object has been modified; please apply your changes to the latest version and try again';

export const errors = {
  notFound(rt: NamedResource, name: string): ApiError {
    const message = `${qualifiedResource(rt)} "${name}" not found`;
    return failure(404, 'NotFound', message, detailsOf(name, rt.group, rt.resource));
  },

  /** Returns a 404 error for a path that does not belong to any resource. */
  noSuchPath(): ApiError {
    return failure(404, 'NotFound', 'the server could not find the requested resource', {});
  },

  /** For a path that is not in a built-in API group. */
  noSuchPage(): ApiError {
    return failure(404, 'NotFound', '404 page not found');
  },

  alreadyExists(rt: NamedResource, name: string, isBeingDeleted = false): ApiError {
    const message = `${isBeingDeleted ? 'object is being deleted: ' : ''}${qualifiedResource(rt)} "${name}" already exists`;
    return failure(409, 'AlreadyExists', message, detailsOf(name, rt.group, rt.resource));
  },

  generateNameConflict(rt: NamedResource, name: string, retryAfterSeconds = 1): ApiError {
    const why = 'the server was not able to generate a unique name for the object';
    const message = `${qualifiedResource(rt)} "${name}" already exists, ${why}`;
    const details = detailsOf(name, rt.group, rt.resource, { retryAfterSeconds });
    return failure(409, 'AlreadyExists', message, details);
  },

  conflict(rt: NamedResource, name: string, why = STALE_OBJECT): ApiError {
    const message = `Operation cannot be fulfilled on ${qualifiedResource(rt)} "${name}": ${why}`;
    return failure(409, 'Conflict', message, detailsOf(name, rt.group, rt.resource));
  },

  /** Returns a 409 error for a server-side apply that would change fields owned by other managers. */
  applyConflict(causes: StatusCause[], message: string): ApiError {
    return failure(409, 'Conflict', message, { causes });
  },

  invalid(rt: NamedKind, name: string, list: readonly FieldError[]): ApiError {
    const causes = list.map((e) => ({ reason: e.type, message: fieldErrorBody(e), field: e.field }));
    const head = `${qualifiedKind(rt)} "${name}" is invalid`;
    const message = list.length === 0 ? head : `${head}: ${fieldErrorsMessage(list)}`;
    const details = detailsOf(name, rt.group, rt.kind, causes.length > 0 ? { causes } : {});
    return failure(422, 'Invalid', message, details);
  },

  /** Returns a 403 error. `rt` is undefined for non-resource paths, and `name` is empty for collections. */
  forbidden(rt: NamedResource | undefined, name: string, why: string, causes?: StatusCause[]): ApiError {
    const subject = rt === undefined || rt.resource === '' ? '' : qualifiedResource(rt);
    const named = name === '' ? `${subject} is forbidden` : `${subject} "${name}" is forbidden`;
    const message = subject === '' ? `forbidden: ${why}` : `${named}: ${why}`;
    const details = detailsOf(name, rt?.group ?? '', rt?.resource ?? '', causes && { causes });
    return failure(403, 'Forbidden', message, details);
  },

  badRequest(message: string): ApiError {
    return failure(400, 'BadRequest', message);
  },

  unauthorized(message = 'Unauthorized'): ApiError {
    return failure(401, 'Unauthorized', message);
  },

  /**
   * Returns a 410 error for an expired resourceVersion or continue token. `inconsistentContinue` is an
   * optional new token, sent in `metadata.continue`. It lets the client finish the list, but not from a
   * consistent snapshot.
   */
  expired(message: string, inconsistentContinue?: string): ApiError {
    const error = failure(410, 'Expired', message);
    if (inconsistentContinue !== undefined) error.status.metadata.continue = inconsistentContinue;
    return error;
  },

  gone(message: string): ApiError {
    return failure(410, 'Gone', message);
  },

  tooManyRequests(message: string, retryAfterSeconds?: number, causes?: StatusCause[]): ApiError {
    const details: StatusDetails = {};
    if (causes !== undefined) details.causes = causes;
    if (retryAfterSeconds !== undefined && retryAfterSeconds > 0)
      details.retryAfterSeconds = retryAfterSeconds;
    return failure(429, 'TooManyRequests', message, details);
  },

  /** Returns a 405 error for a path that exists but does not support the request's method. */
  methodNotAllowed(): ApiError {
    const message = 'the server does not allow this method on the requested resource';
    return failure(405, 'MethodNotAllowed', message, {});
  },

  notAcceptable(accepted: readonly string[]): ApiError {
    const message = `only the following media types are accepted: ${accepted.join(', ')}`;
    return failure(406, 'NotAcceptable', message);
  },

  unsupportedMediaType(accepted: readonly string[]): ApiError {
    const list = accepted.join(', ');
    const message = `the body of the request was in an unknown format - accepted media types include: ${list}`;
    return failure(415, 'UnsupportedMediaType', message);
  },

  requestEntityTooLarge(why: string): ApiError {
    return failure(413, 'RequestEntityTooLarge', `Request entity too large: ${why}`);
  },

  /**
   * A 500 error without a reason or a prefix, which is how upstream reports an error that it has not
   * classified.
   */
  unclassified(message: string): ApiError {
    return new ApiError({
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      message,
      code: 500,
    });
  },

  internalError(err: unknown): ApiError {
    const text = errorMessage(err);
    return failure(500, 'InternalError', `Internal error occurred: ${text}`, { causes: [{ message: text }] });
  },

  serverTimeout(rt: NamedResource, operation: string, retryAfterSeconds = 0): ApiError {
    const where = `The ${operation} operation against ${qualifiedResource(rt)}`;
    const message = `${where} could not be completed at this time, please try again.`;
    const details = detailsOf(
      operation,
      rt.group,
      rt.resource,
      retryAfterSeconds > 0 ? { retryAfterSeconds } : {},
    );
    return failure(500, 'ServerTimeout', message, details);
  },

  serviceUnavailable(message: string, retryAfterSeconds?: number): ApiError {
    return failure(503, 'ServiceUnavailable', message, retryAfter(retryAfterSeconds));
  },

  timeout(why: string, retryAfterSeconds?: number): ApiError {
    return failure(504, 'Timeout', `Timeout: ${why}`, retryAfter(retryAfterSeconds) ?? {});
  },

  /**
   * Returns the timeout error for a request whose resourceVersion is newer than any that this server has
   * seen.
   */
  tooLargeResourceVersion(asked: number | string, current: number | string): ApiError {
    const error = errors.timeout(`Too large resource version: ${asked}, current: ${current}`, 1);
    const causes = [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }];
    error.status.details = { causes, retryAfterSeconds: 1 };
    return error;
  },
};

/**
 * Builds the Status for a successful request that returns no object, such as an eviction, a binding or an
 * immediate deletion.
 */
export function successStatus(details?: StatusDetails, code = 200): Status {
  return { ...STATUS, metadata: {}, status: 'Success', code, ...(details && { details }) };
}
