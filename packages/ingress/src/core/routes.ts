/**
 * The routing table for requests. It is compiled from the API's objects and replaced as a whole when one of
 * them changes.
 */
export interface RouteTable {
  /**
   * The routes for each host name. A key is either an exact name or a wildcard such as `*.example.org`, where
   * `*` matches one DNS label.
   */
  readonly hosts: ReadonlyMap<string, readonly Route[]>;
  /** Routes of rules without a host. */
  readonly anyHost: readonly Route[];
  /** The default backend for requests that match no rule. */
  readonly fallback: Route | undefined;
  /** The hosts of the class `nginx`, each with the route for the requests that match none of its paths. */
  readonly servers?: ReadonlyMap<string, Route>;
  /** The hosts whose TLS connections are forwarded without being decrypted. */
  readonly passthrough?: ReadonlyMap<string, Upstream>;
}

export interface Route {
  /** The Ingress that defines the route, such as `default/web`. Used in logs. */
  readonly ingress: string;
  readonly path: PathMatch;
  readonly upstream: Upstream;
  readonly canary?: Canary | undefined;
  readonly options: RouteOptions;
  /** Only set for Gateway API routes, which store their backends in this field instead of in `upstream`. */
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
  /** True if the pods speak HTTP/2 without TLS (h2c). */
  readonly speaksHttp2?: boolean;
  /** Connections to the pods use TLS, and the pods' certificates are verified. */
  readonly tls?: BackendTls | undefined;
}

/** The requirements of a BackendTLSPolicy for the pods of a Service. */
export interface BackendTls {
  /** The name sent with SNI. The certificate must match it, unless `names` is set. */
  readonly hostname: string;
  /** The certificate must contain one of these names or URIs. */
  readonly names: readonly string[];
  /** The trusted CA certificates. If undefined, the system's CAs are trusted. */
  readonly authorities: string | undefined;
}

/** A certificate and its private key, in PEM format. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

export interface Target {
  readonly host: string;
  readonly port: number;
  /** The source address for connections; undefined to let the kernel choose. */
  readonly localAddress?: string;
}

/**
 * A second backend for some of a route's requests. A header takes precedence over a cookie, and a cookie over
 * the weight.
 */
export interface Canary {
  readonly upstream: Upstream;
  readonly header?: string | undefined;
  readonly headerValue?: string | undefined;
  readonly headerPattern?: RegExp | undefined;
  readonly cookie?: string | undefined;
  readonly weight: number;
  readonly weightTotal: number;
  /** False if the canary sets no affinity cookie. */
  readonly isSticky: boolean;
}

export type BackendProtocol = 'http' | 'https' | 'grpc' | 'grpcs';

export interface RouteOptions {
  /** Whether requests are handled as in ingress-nginx, where that differs from the class `kubelab`. */
  readonly isNginx?: boolean;
  /** True for the route of a host's other paths, if there is no default backend. Its requests get 404. */
  readonly isUnmatched?: boolean;
  /** True if the Service in `default-backend` gets the requests, because the backend has no endpoints. */
  readonly isErrorPage?: boolean;
  readonly protocol: BackendProtocol;
  /** Whether plain HTTP is redirected to HTTPS. */
  readonly redirectsToTls: boolean;
  /** Whether that redirect drops a final slash. */
  readonly dropsSlash?: boolean;
  /** The new path. `$1` is the first group of the path's regular expression. */
  readonly rewriteTarget?: string | undefined;
  /** The location may contain variables. */
  readonly redirect?: { readonly location: string; readonly code: number } | undefined;
  readonly affinity?: Affinity | undefined;
  /** The Host header for the backend, which replaces the client's. */
  readonly upstreamHost?: string | undefined;
  readonly readTimeoutMs: number;
  readonly bodyBytesMax: number;
  readonly access?: Access | undefined;
  /**
   * If set, the client must have presented a certificate that the TLS handshake verified against these CAs.
   */
  readonly clientAuthorities?: string | undefined;
  readonly cors?: Cors | undefined;
  readonly requestHeaders?: readonly HeaderChange[];
  /** Headers to set on every response, with names in lower case. */
  readonly responseHeaders?: Readonly<Record<string, string>> | undefined;
  /** If set, requests get a 501 response with this reason. */
  readonly unservable?: string | undefined;
}

/** The cookie that keeps a client with one pod. */
export interface Affinity {
  readonly cookie: string;
  /** Such as `Path=/` */
  readonly attributes: readonly string[];
  readonly expiresInSeconds?: number | undefined;
  readonly isSecure?: boolean;
}

/** The clients that may use a route, and their limits. */
export interface Access {
  /** If true, all requests are rejected, because an access control setting is unsupported. */
  readonly isClosed?: boolean;
  /** CIDRs such as `10.0.0.0/8`; undefined to allow all clients. */
  readonly allowed?: readonly string[] | undefined;
  readonly denied?: readonly string[] | undefined;
  readonly basic?: BasicAuthentication | undefined;
  readonly external?: ExternalAuthentication | undefined;
  readonly rates: readonly Rate[];
  /** The maximum number of concurrent connections from one address. */
  readonly connectionsMax?: number | undefined;
  /** CIDRs that are exempt from the limits. */
  readonly unlimited: readonly string[];
}

export interface BasicAuthentication {
  readonly realm: string;
  /**
   * Password hashes by user name. Undefined if the Secret is missing, in which case all requests are
   * rejected.
   */
  readonly users: ReadonlyMap<string, string> | undefined;
}

/** A server that is asked whether to admit each request. The URLs may contain variables. */
export interface ExternalAuthentication {
  readonly url: string;
  /** The endpoints for each value of `$scheme`. Undefined if the URL's host depends on the request. */
  readonly targets: Readonly<Record<'http' | 'https', readonly Target[] | undefined>>;
  /** Where a client is redirected to if the server responds with 401. */
  readonly signIn: string | undefined;
  /** The headers of the server's response that the backend gets, in lower case. */
  readonly headers: readonly string[];
}

/** A limit on the request rate of one client address. */
export interface Rate {
  readonly count: number;
  readonly periodMs: number;
  /** The number of requests that a client may send in a burst, beyond the rate limit. */
  readonly burst: number;
}

/**
 * The features of a Gateway API route other than matching on host and path. They have no equivalent in
 * Ingress annotations.
 */
export interface HttpRules {
  readonly method?: string | undefined;
  readonly headers: readonly ValueMatch[];
  readonly query: readonly ValueMatch[];
  /** Requests are distributed to the backends by weight. */
  readonly backends: readonly WeightedBackend[];
  readonly requestHeaders: readonly HeaderChange[];
  readonly responseHeaders: readonly HeaderChange[];
  readonly redirect?: Redirect | undefined;
  readonly rewrite?:
    | { readonly hostname?: string | undefined; readonly path?: PathChange | undefined }
    | undefined;
  readonly mirrors: readonly Mirror[];
  readonly cors?: Cors | undefined;
  /** The timeout for the whole request, including reading the response. */
  readonly requestTimeoutMs?: number | undefined;
}

export interface ValueMatch {
  /** Header names are in lower case. */
  readonly name: string;
  readonly value: string | RegExp;
}

export interface WeightedBackend {
  /**
   * Undefined if the backend reference is invalid. Requests that are assigned to such a backend get an error
   * response.
   */
  readonly upstream: Upstream | undefined;
  readonly weight: number;
  readonly requestHeaders: readonly HeaderChange[];
  readonly responseHeaders: readonly HeaderChange[];
}

export interface HeaderChange {
  readonly action: 'set' | 'add' | 'remove';
  /** The name in lower case. */
  readonly name: string;
  readonly value: string;
}

export type PathChange = { readonly type: 'full' | 'prefix'; readonly path: string };

export interface Redirect {
  readonly scheme?: string | undefined;
  readonly hostname?: string | undefined;
  readonly port?: number | undefined;
  readonly path?: PathChange | undefined;
  readonly code: number;
}

export interface Mirror {
  readonly upstream: Upstream;
  /** The fraction of requests to mirror, from 0 to 1. */
  readonly share: number;
}

export interface Cors {
  readonly origins: readonly string[];
  readonly allowsCredentials: boolean;
  readonly methods: readonly string[];
  readonly headers: readonly string[];
  readonly exposed: readonly string[];
  readonly maxAgeSeconds: number;
}
