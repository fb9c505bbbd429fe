import type { Logger } from '@kubelab/component-base';
import { type Init, RpcError, StatusCode } from '@kubelab/rpc';
import type { AuthenticateRequest } from '@kubelab/rpc/etcd';
import { type AuthStore, ROOT } from '../core/auth/auth-store.ts';
import { checkRoot, NOBODY } from '../core/auth/check-access.ts';
import { EtcdError } from '../core/errors.ts';
import type { Applied } from '../core/state-machine.ts';
import type { AuthInfo, InternalRequest, RequestBody } from '../wire.ts';
import type { Passwords } from './passwords.ts';
import type { TokenProvider } from './token-provider.ts';

export interface AuthOptions {
  readonly tokens: TokenProvider;
  readonly passwords: Passwords;
  /** etcd's `--client-cert-auth`: use the common name of a verified client certificate as the user name. */
  readonly trustsCertificates: boolean;
}

/** The request metadata and client certificate that identify the caller. */
export interface Credentials {
  header(name: string): string | undefined;
  readonly clientCommonName?: string | undefined;
}

/** The part of the member that the gate needs. */
export interface GatedMember {
  readonly machine: { readonly state: { readonly auth: AuthStore } };
  readonly applied: number;
  /**
   * The index of the last log entry that already existed at startup. The age of the entries up to this index
   * is unknown.
   */
  readonly foundTo: number;
  readonly options: { readonly log: Logger };
  linearize(): Promise<void>;
  propose(body: RequestBody): Promise<Init<object>>;
}

export const NO_PASSWORD_TEXT = 'auth: authentication failed, password was given for no password user';

/**
 * Identifies the user of a request and adds the user's name to the proposal. Authorization happens later: in
 * `apply`, or where local state is read.
 */
export class AuthGate {
  readonly #member: GatedMember;
  readonly #options: AuthOptions;

  constructor(member: GatedMember, options: AuthOptions) {
    this.#member = member;
    this.#options = options;
  }

  /** Reports whether auth is enabled. If it is not, requests need no credentials. */
  get isEnabled(): boolean {
    return this.store.enabled;
  }
  get store(): AuthStore {
    return this.#member.machine.state.auth;
  }
  get passwords(): Passwords {
    return this.#options.passwords;
  }

  /**
   * Identifies the caller by the `token` or `authorization` header, or else by the client certificate.
   * Returns undefined if the call has neither. Throws if the token is invalid.
   */
  async identify(call: Credentials | undefined): Promise<AuthInfo | undefined> {
    if (!this.isEnabled || call === undefined) return undefined;
    const shown = call.header('token') ?? call.header('authorization');
    if (shown === undefined) return this.#byCertificate(call);
    const token = shown.startsWith('Bearer ') ? shown.slice('Bearer '.length) : shown;
    const known = (await this.#owner(token)) ?? (await this.#ownerWhenApplied(token));
    if (known === undefined) throw new EtcdError('invalidAuthToken');
    return known;
  }

  /**
   * Like `identify`, but returns `NOBODY` if the call has no user. Use it before an access check that reports
   * a missing user itself.
   */
  async who(call: Credentials | undefined): Promise<AuthInfo> {
    return (await this.identify(call)) ?? NOBODY;
  }

  async requireUser(call: Credentials | undefined): Promise<AuthInfo> {
    const who = await this.identify(call);
    if (who === undefined && this.isEnabled) throw new EtcdError('userEmpty');
    return who ?? NOBODY;
  }

  async requireRoot(call: Credentials | undefined): Promise<void> {
    if (this.isEnabled) checkRoot(this.store, await this.who(call));
  }

  /** Proposes a request on behalf of the caller. */
  propose(body: RequestBody, call: Credentials | undefined): Promise<Init<object>> {
    return this.isEnabled ? this.#proposeAs(body, call) : this.#member.propose(body);
  }

  async #proposeAs(body: RequestBody, call: Credentials | undefined): Promise<Init<object>> {
    let header = await this.identify(call);
    for (;;) {
      try {
        return await this.#member.propose(header === undefined ? body : { ...body, header });
      } catch (error) {
        if (!(error instanceof EtcdError) || error.reason !== 'authOldRevision') throw error;
        // Users or roles changed while the request was in flight, so identify the user again and retry with
        // the new auth revision. A request with a signed token (JWT) cannot be retried, because the token
        // contains a fixed auth revision.
        const now = await this.identify(call);
        if (now === undefined || now.authRevision <= (header?.authRevision ?? 0)) throw error;
        header = now;
      }
    }
  }

  /** Returns the root identity for the member's internal proposals, or null if auth is disabled. */
  asRoot(): AuthInfo | null {
    return this.isEnabled ? { username: ROOT, authRevision: this.store.revision } : null;
  }

  /** Verifies a user name and password, and returns a token. */
  async authenticate({ name, password }: AuthenticateRequest): Promise<Init<{ token: string }>> {
    const { tokens, passwords } = this.#options;
    await this.#member.linearize();
    for (;;) {
      if (!this.isEnabled) throw new EtcdError('authNotEnabled');
      const user = this.store.user(name);
      if (user === undefined) throw new EtcdError('authFailed');
      if (user.noPassword) throw new RpcError(StatusCode.UNKNOWN, NO_PASSWORD_TEXT);
      const { revision } = this.store;
      if (!(await passwords.matches(password, user.passwordHash))) {
        this.#member.options.log.warn('wrong password', { user: name });
        throw new EtcdError('authFailed');
      }
      const authenticate = { name, tokenPrefix: tokens.newPrefix() };
      const response: { token?: string } = await this.#member.propose({ auth: { authenticate } });
      // If the users changed while the password was being checked, the hash that was used may be stale, so
      // check the password again.
      if (this.store.revision === revision)
        return { ...response, token: await tokens.issue(name, revision, response.token ?? '') };
    }
  }

  // ---- called by the member ----

  /** Updates the stored tokens after an auth log entry has been applied. */
  changed(change: InternalRequest['auth'], applied: Applied): void {
    if (change === null || applied.error !== undefined) return;
    const { tokens } = this.#options;
    if (change.authenticate !== null) {
      const { token = '' } = applied.response as { token?: string };
      // AUTH-4: do not store the token if its log entry was written before this member started. The token may
      // have expired since then, and must not become valid again.
      const isNew = this.#member.applied > this.#member.foundTo;
      if (isNew && change.authenticate.tokenPrefix !== '') tokens.assigned?.(token, change.authenticate.name);
    }
    if (change.userDelete !== null) tokens.forgetUser?.(change.userDelete.name);
    if (change.userChangePassword !== null) tokens.forgetUser?.(change.userChangePassword.name);
    if (change.disable !== null) tokens.forgetAll?.();
  }

  /**
   * Invalidates all stored tokens after a snapshot has replaced the state, because any password may have
   * changed.
   */
  restored(): void {
    this.#options.tokens.forgetAll?.();
  }

  stop(): void {
    this.#options.passwords.stop();
  }

  #owner(token: string): Promise<AuthInfo | undefined> {
    return this.#options.tokens.identify(token, this.store.revision);
  }

  /**
   * Returns the token's user. If the token was issued by a member that has applied more of the log, this
   * member catches up first.
   */
  async #ownerWhenApplied(token: string): Promise<AuthInfo | undefined> {
    const entry = this.#options.tokens.entryOf?.(token);
    if (entry === undefined || entry <= this.#member.applied) return undefined;
    await this.#member.linearize();
    return this.#owner(token);
  }

  #byCertificate(call: Credentials): AuthInfo | undefined {
    if (!this.#options.trustsCertificates || call.clientCommonName === undefined) return undefined;
    // A call from grpc-gateway has the gateway's certificate, which does not identify the user.
    if (call.header('grpcgateway-accept') !== undefined) return undefined;
    return { username: call.clientCommonName, authRevision: this.store.revision };
  }
}
