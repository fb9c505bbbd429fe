import type { Readable } from 'node:stream';
import type { KubeList, KubeObject } from '@kubelab/api';
import type { TablePrinter } from '@kubelab/api/server';
import type { CacheEntry } from '../cache/entry.ts';
import type { EventSource, OutEvent } from '../cache/watcher.ts';
import type { LargeBody } from '../core/large-body.ts';

/** A request in the form that both listeners produce. Tests create it directly. */
export interface ApiRequest {
  readonly method: string;
  /** The URL path, percent-encoded and without the query string. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The request headers, with lowercase names. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  /** Returns the individual values of a repeated header. `headers` contains them joined by commas. */
  readonly valuesOf?: (name: string) => readonly string[];
  readonly peer: Peer;
  /** Reads the body when it is called. Throws ApiError 413 if it is too large. */
  body(): Promise<Uint8Array>;
  /** The body as a stream, for proxying. Only set for REST requests that have a body. */
  readonly stream?: Readable;
  /** Aborted when the client has disconnected. */
  readonly signal: AbortSignal;
  /** Whether the connection can be upgraded (exec, attach, port-forward): HTTP/1.1 with an Upgrade header. */
  readonly isUpgrade?: boolean;
  /** Set for kubelab's own components, which get `metadata.managedFields` only for Services. */
  readonly omitsManagedFields?: boolean;
}

/** Transport-level information about the client. */
export interface Peer {
  readonly address: string;
  /**
   * `none`: the client sent no certificate. `invalid`: it sent one that could not be verified, which is
   * treated as an invalid credential.
   */
  readonly certificate: ClientCertificate | 'none' | 'invalid';
  /** The common name in the client's certificate, if the front proxy CA signed that certificate. */
  readonly frontProxyName?: string | undefined;
}

/** The contents of a certificate that was verified with the client CA in the handshake. */
export interface ClientCertificate {
  readonly commonName: string;
  readonly organizations: readonly string[];
  /** The user's uid, if the subject has one. */
  readonly uid?: string | undefined;
  /** The certificate's SHA-256 digest in hex, which identifies the certificate in the audit log. */
  readonly fingerprint?: string | undefined;
  /**
   * The certificate's expiry time, in wall-clock ms. It is checked on each request, because a connection may
   * outlive its certificate.
   */
  readonly notAfterMs: number;
}

export type AnyBodyResponse = BodyResponse<Uint8Array | LargeBody>;
export type ApiResponse = AnyBodyResponse | WatchResponse | StreamResponse;

interface ResponseBase<Value = string> {
  readonly code: number;
  readonly headers: Readonly<Record<string, Value>>;
  /** Texts for `Warning` headers. */
  readonly warnings: readonly string[];
  /** Whether the REST listener should compress the body with gzip. */
  readonly isCompressed?: boolean;
  /** Whether an HTTP/2 connection should accept no further requests. */
  readonly endsSession?: boolean;
}

export interface BodyResponse<Body = Uint8Array> extends ResponseBase {
  readonly kind: 'body';
  readonly body: Body;
}

export interface WatchResponse extends ResponseBase {
  readonly kind: 'watch';
  readonly watcher: EventSource;
  readonly encoder: WatchEncoder;
  /** The server ends the watch normally after this time. */
  readonly timeoutMs: number;
}

/** Encodes the events of one watch. */
export interface WatchEncoder {
  /** Encodes the event as a complete frame: `{"type":…,"object":…}` and a newline. */
  frame(event: OutEvent): Uint8Array;
  /** Encodes only the event's object. */
  object(event: OutEvent): Uint8Array;
}

/** A response with an endless body, such as a followed log. */
export interface StreamResponse extends ResponseBase<string | string[]> {
  readonly kind: 'stream';
  readonly body: AsyncIterable<Uint8Array>;
}

/** The result of a verb, before it is converted to the format that the client accepts. */
export type Outcome =
  | { readonly kind: 'entry'; readonly code: number; readonly entry: CacheEntry }
  | {
      readonly kind: 'object';
      readonly code: number;
      readonly object: object;
      /** For objects that can be shown as a table. */
      readonly printer?: TablePrinter<KubeObject> | undefined;
    }
  | { readonly kind: 'list'; readonly entries: readonly CacheEntry[]; readonly meta: ListMeta }
  | {
      readonly kind: 'watch';
      readonly watcher: EventSource;
      /** A filter that is applied to each object after it has been converted to the requested version. */
      readonly matchesView?: ((view: CacheEntry) => boolean) | undefined;
      readonly timeoutMs: number;
    }
  | {
      readonly kind: 'stream';
      readonly code: number;
      readonly headers: Readonly<Record<string, string | string[]>>;
      readonly body: AsyncIterable<Uint8Array>;
    };

export type ListMeta = KubeList<unknown>['metadata'];
