/**
 * Authentication: finds out who has sent a request. `authenticate` tries the headers of a trusted proxy, the
 * client certificate and the bearer token, in that order. A request without credentials comes from
 * `system:anonymous`, if that is allowed.
 *
 * The result is mainly a name and a list of groups, because Kubernetes has no objects for users. Each kind of
 * token has its own `TokenAuthenticator`.
 *
 * In Kubernetes: `Config.New` in pkg/kubeapiserver/authenticator/config.go, and `WithAuthentication` in
 * staging/src/k8s.io/apiserver/pkg/endpoints/filters/authentication.go.
 *
 * Invariants
 *   AUTHN-1  a request whose credentials are all invalid gets 401, and is never anonymous
 */
import { errors } from '@kubelab/api';
import { attempt, type Clock } from '@kubelab/component-base';
import { anonymous, authenticated, type User } from '../core/user.ts';
import { bearerToken } from '../request/bearer.ts';
import type { ApiRequest, ClientCertificate } from '../request/messages.ts';

/** Identifies users by one kind of token. Returns undefined if the token is of another kind or invalid. */
export interface TokenAuthenticator {
  authenticate(token: string, audiences: readonly string[]): Promise<FoundToken | undefined>;
}

export interface FoundToken {
  readonly user: User;
  /**
   * Those of the requested audiences that the token is valid for. Undefined if the token has no audiences of
   * its own, which makes it valid only for the API server.
   */
  readonly audiences: readonly string[] | undefined;
  /** A warning for the client that sent the token. */
  readonly warning?: string | undefined;
  /** Annotations for the request's audit event. */
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

export interface AuthenticatedToken extends FoundToken {
  /** The requested audiences for which the token is valid. */
  readonly audiences: readonly string[];
}

/**
 * Specifies which requests without credentials are treated as anonymous. Other requests without credentials
 * are rejected.
 */
export interface AnonymousRule {
  readonly enabled: boolean;
  /**
   * Limits anonymous access to these paths. If no paths are listed, anonymous access is allowed on all paths.
   */
  readonly conditions?: readonly { readonly path: string }[];
}

/** A proxy in front of the server, which has authenticated the user itself. */
export interface FrontProxy {
  /** The PEM-encoded CA that signs the proxy's client certificate. */
  readonly ca: string;
  /**
   * Returns the user from the proxy's headers, or undefined if the request is not from the proxy or specifies
   * no user.
   */
  userOf(request: Pick<ApiRequest, 'peer' | 'headers' | 'valuesOf'>): User | undefined;
}

export class Authenticator {
  /** The token audiences that identify the API server itself. */
  readonly audiences: readonly string[];
  /** The token authenticators, in the order in which they are tried. */
  readonly tokens: TokenAuthenticator[] = [];
  frontProxy: FrontProxy | undefined;
  anonymous: AnonymousRule = { enabled: false };
  readonly #clock: Clock;

  constructor(audiences: readonly string[], clock: Clock) {
    this.audiences = audiences;
    this.#clock = clock;
  }

  async authenticate(
    request: Pick<ApiRequest, 'peer' | 'headers' | 'valuesOf' | 'isUpgrade' | 'path'>,
    warnings?: Set<string>,
    annotations?: Map<string, string>,
  ): Promise<User> {
    const proxied = this.frontProxy?.userOf(request);
    if (proxied !== undefined) return authenticated(proxied);
    const { certificate } = request.peer;
    const holder =
      typeof certificate === 'string'
        ? undefined
        : attempt(() => userOfCertificate(certificate, this.#clock.now()));
    if (holder !== undefined) return authenticated(holder);
    // As in upstream, a valid token is accepted even if it comes with an invalid certificate.
    const token = bearerToken(request);
    if (token === undefined) {
      if (certificate !== 'none' || !this.#isAnonymous(request.path)) throw errors.unauthorized();
      return anonymous;
    }
    const found = await this.token(token, this.audiences);
    if (found === undefined) throw errors.unauthorized();
    if (found.warning !== undefined) warnings?.add(found.warning);
    for (const [key, value] of Object.entries(found.annotations ?? {})) annotations?.set(key, value);
    return authenticated(found.user);
  }

  #isAnonymous(path: string): boolean {
    const { enabled, conditions = [] } = this.anonymous;
    return enabled && (conditions.length === 0 || conditions.some((condition) => condition.path === path));
  }

  /**
   * Authenticates a token. Returns undefined unless it is valid for at least one of `audiences`, which
   * default to the API server's audiences.
   */
  async token(token: string, audiences: readonly string[]): Promise<AuthenticatedToken | undefined> {
    const wanted = audiences.length === 0 ? this.audiences : audiences;
    for (const authenticator of this.tokens) {
      const found = await authenticator.authenticate(token, wanted);
      if (found === undefined) continue;
      const good = found.audiences ?? wanted.filter((audience) => this.audiences.includes(audience));
      return good.length === 0 ? undefined : { ...found, audiences: good };
    }
    return undefined;
  }
}

export const CREDENTIAL_ID = 'authentication.kubernetes.io/credential-id';

/**
 * Derives the user from the certificate's subject: CN is the name, and each O a group. The chain was verified
 * in the handshake.
 */
export function userOfCertificate(certificate: ClientCertificate, nowMs: number): User {
  const { commonName, organizations, uid, fingerprint, notAfterMs } = certificate;
  if (commonName === '' || nowMs > notAfterMs) throw errors.unauthorized();
  return {
    name: commonName,
    uid,
    groups: [...organizations],
    ...(fingerprint !== undefined && { extra: { [CREDENTIAL_ID]: [`X509SHA256=${fingerprint}`] } }),
  };
}
