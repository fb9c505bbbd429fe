import type { Access } from './access.ts';
import type { Cors, HttpRules } from './http-rules.ts';

/** The routing table for requests. It is compiled from the API's objects and replaced as a whole when one of them changes. */
export interface RouteTable {
  /** Routes by exact host name, or by `*.example.org` for one additional label. */
  readonly hosts: ReadonlyMap<string, readonly Route[]>;
  /** Routes of rules without a host. */
  readonly anyHost: readonly Route[];
  /** The default backend for requests that match no rule. */
  readonly fallback: Route | undefined;
}

export interface Route {
  /** The Ingress that defines the route, such as `default/web`. Used in logs. */
  readonly ingress: string;
  readonly path: PathMatch;
  readonly upstream: Upstream;
  readonly canary?: Canary | undefined;
  readonly options: RouteOptions;
  /** Only set for routes of the Gateway API, whose backends are here and not in `upstream`. */
  readonly http?: HttpRules | undefined;
}

export type PathMatch =
  | { readonly type: 'exact' | 'prefix'; readonly path: string }
  | { readonly type: 'regex'; readonly path: string; readonly pattern: RegExp };

/** A port of a Service with its current endpoints. */
export interface Upstream {
  /** `default/web:80` */
  readonly id: string;
  readonly targets: readonly Target[];
  /** Its pods take HTTP/2 without TLS. */
  readonly speaksHttp2?: boolean;
  /** Connections to the pods use TLS, and the pods' certificates are verified. */
  readonly tls?: BackendTls | undefined;
}

/** The requirements of a BackendTLSPolicy for the pods of a Service. */
export interface BackendTls {
  /** Which name is asked for, and expected in the certificate unless there are `names`. */
  readonly hostname: string;
  /** Names or URIs of which the certificate must have one. */
  readonly names: readonly string[];
  /** Certificates that are trusted; undefined: those of the system. */
  readonly authorities: string | undefined;
}

export interface Target {
  readonly host: string;
  readonly port: number;
  /** The address from which it is called; undefined: the kernel chooses. */
  readonly localAddress?: string;
}

/** A second backend for some of a route's requests. A header takes precedence over a cookie, and a cookie over the weight. */
export interface Canary {
  readonly upstream: Upstream;
  readonly header?: string | undefined;
  readonly headerValue?: string | undefined;
  readonly headerPattern?: RegExp | undefined;
  readonly cookie?: string | undefined;
  readonly weight: number;
  readonly weightTotal: number;
}

export type BackendProtocol = 'http' | 'https' | 'grpc' | 'grpcs';

export interface RouteOptions {
  readonly protocol: BackendProtocol;
  /** Whether plain HTTP is redirected to HTTPS. */
  readonly redirectsToTls: boolean;
  /** The new path. `$1` is the first group of the path's regular expression. */
  readonly rewriteTarget?: string | undefined;
  readonly redirect?: { readonly location: string; readonly code: number } | undefined;
  /** The name of the cookie that keeps a client with its pod. */
  readonly affinityCookie?: string | undefined;
  /** The Host header for the backend, which replaces the client's. */
  readonly upstreamHost?: string | undefined;
  readonly readTimeoutMs: number;
  readonly bodyBytesMax: number;
  readonly access?: Access | undefined;
  /** The authorities by which the connection must have checked the client's certificate. */
  readonly clientAuthorities?: string | undefined;
  readonly cors?: Cors | undefined;
  /** Set in every answer. */
  readonly responseHeaders?: Readonly<Record<string, string>> | undefined;
  /** Why nothing can be served here: it is answered as such. */
  readonly unservable?: string | undefined;
}
