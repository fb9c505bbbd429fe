import { describeKeys, describeRich, type Keys, type RichRequest } from './rich-request.ts';

/** A request of a client. Keys and values are text, and every value is written by one request only. */
export type Request =
  | { readonly type: 'put'; readonly key: string; readonly value: string; readonly lease: number }
  | ({ readonly type: 'delete' } & Keys)
  | ({ readonly type: 'get'; readonly serializable: boolean } & Keys)
  /**
   * Puts the value if the key's mod revision is as expected (0 means that the key does not exist), and reads
   * the key otherwise.
   */
  | { readonly type: 'cas'; readonly key: string; readonly expected: number; readonly value: string }
  | { readonly type: 'grant'; readonly lease: number; readonly ttlSeconds: number }
  | { readonly type: 'keep-alive'; readonly lease: number }
  | { readonly type: 'revoke'; readonly lease: number }
  | { readonly type: 'compact'; readonly revision: number };

/** A key-value pair as it appears in a response. */
export interface Seen {
  readonly key: string;
  readonly value: string;
  readonly modRevision: number;
  readonly createRevision: number;
  readonly version: number;
}

export interface Answer {
  readonly revision: number;
  /** The keys found by a read. This includes the read that a `cas` performs when its comparison fails. */
  readonly found?: readonly Seen[];
  readonly previous?: readonly Seen[];
  readonly succeeded?: boolean;
  readonly ttlSeconds?: number;
  /** For complex requests: the response in the format of `checks/model.ts`. */
  readonly text?: string;
  readonly hasWritten?: boolean;
  readonly keys?: readonly string[];
  readonly leases?: readonly number[];
  readonly hash?: number;
}

/**
 * The outcome of a request. `refused` means that the request had no effect. `unknown` means that it may have
 * taken effect, may still do so later, or may never do so.
 */
export type Outcome = 'pending' | 'ok' | 'refused' | 'unknown';

export interface Operation {
  readonly client: number;
  readonly request: Request | RichRequest;
  readonly invokedMs: number;
  returnedMs: number;
  outcome: Outcome;
  answer: Answer | undefined;
  /** Why the request was rejected, or why its outcome is unknown. */
  reason?: string;
}

export function begun(client: number, request: Operation['request'], invokedMs: number): Operation {
  return { client, request, invokedMs, returnedMs: Infinity, outcome: 'pending', answer: undefined };
}

export function describeRequest(request: Request | RichRequest): string {
  switch (request.type) {
    case 'put':
      return `put ${request.key} ${request.value}${request.lease === 0 ? '' : ` lease ${request.lease}`}`;
    case 'delete':
      return `delete ${describeKeys(request)}`;
    case 'get':
      return `get ${describeKeys(request)}${request.serializable ? ' serializable' : ''}`;
    case 'cas':
      return `cas ${request.key} ${request.expected} ${request.value}`;
    case 'grant':
      return `grant ${request.lease} ${request.ttlSeconds}s`;
    case 'keep-alive':
      return `keep-alive ${request.lease}`;
    case 'revoke':
      return `revoke ${request.lease}`;
    case 'compact':
      return `compact ${request.revision}`;
    default:
      return describeRich(request);
  }
}

/**
 * State that all clients of one store share: the leases that they can attach keys to, and the newest revision
 * that any client has seen.
 */
export interface Shared {
  readonly leases: number[];
  revision: number;
  /** The largest revision for which a compaction was requested. */
  compactedMax: number;
}
