/**
 * Lets a request act as the user named in its impersonation headers, if the sender is allowed to (upstream:
 * `endpoints/filters/impersonation`).
 */
import { ApiError, errors } from '@kubelab/api';
import { percentDecoded } from '@kubelab/component-base/text';
import { type AccessRequest, type Authorizer, forbiddenError } from '../contracts/authorizer.ts';
import { ANONYMOUS, GROUP_AUTHENTICATED, GROUP_UNAUTHENTICATED, type User } from '../core/user.ts';
import { headerValues } from '../request/header-values.ts';
import type { ApiRequest } from '../request/messages.ts';
import { legacyMode, MODES, type Mode } from './impersonation-modes.ts';

const EXTRA_PREFIX = 'impersonate-extra-';

export interface Impersonated {
  readonly user: User;
  /** The verb that allowed the impersonation. Only set for constrained impersonation. */
  readonly constraint?: string | undefined;
}

type Headers = Pick<ApiRequest, 'headers' | 'valuesOf'>;

export class Impersonation {
  readonly #authorizer: Authorizer;
  readonly #modes: readonly Mode[];

  /**
   * If `isConstrained` is false, only the legacy `impersonate` verb is checked. That verb lets the caller do
   * anything that the impersonated user may do.
   */
  constructor(authorizer: Authorizer, { isConstrained }: { readonly isConstrained: boolean }) {
    this.#authorizer = authorizer;
    this.#modes = isConstrained ? [...MODES, legacyMode] : [legacyMode];
  }

  /**
   * Authorizes the impersonation and returns the impersonated user, or undefined if there are no
   * impersonation headers. `access` describes the authenticated user's request. Throws ApiError.
   */
  async of(access: AccessRequest, headers: Headers): Promise<Impersonated | undefined> {
    const wanted = wantedUser(headers);
    if (wanted === undefined) return undefined;
    let refusal: unknown;
    for (const mode of this.#modes) {
      if (!mode.appliesTo(wanted, access.user)) continue;
      try {
        const groups = await this.#check(mode, wanted, access);
        return {
          user: { ...wanted, groups: withImpliedGroup(wanted.name, groups) },
          constraint: mode.constraint,
        };
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        refusal ??= error;
      }
    }
    throw refusal;
  }

  /**
   * Checks the permissions that the mode requires, and returns the impersonated user's groups. Throws
   * ApiError 403 for the first missing permission.
   */
  async #check(mode: Mode, wanted: User, access: AccessRequest): Promise<readonly string[]> {
    for (const needed of mode.needs(wanted, access)) {
      const { allowed, reason } = await this.#authorizer.authorize(needed);
      if (!allowed) throw forbiddenError(needed, reason);
    }
    return wanted.groups.length > 0 ? wanted.groups : mode.groupsOf(wanted);
  }
}

export function hasImpersonationHeaders({ headers }: Headers): boolean {
  return Object.keys(headers).some((header) => header.startsWith('impersonate-'));
}

function withImpliedGroup(name: string, groups: readonly string[]): readonly string[] {
  if (name !== ANONYMOUS && groups.includes(GROUP_UNAUTHENTICATED)) return groups;
  const implied = name === ANONYMOUS ? GROUP_UNAUTHENTICATED : GROUP_AUTHENTICATED;
  return groups.includes(implied) ? groups : [...groups, implied];
}

function wantedUser(request: Headers): User | undefined {
  const name = request.headers['impersonate-user'] ?? '';
  const uid = request.headers['impersonate-uid'] || undefined;
  const groups = headerValues(request, 'impersonate-group');
  const extra = Object.fromEntries(
    Object.keys(request.headers)
      .filter((header) => header.startsWith(EXTRA_PREFIX))
      .map((header) => [percentDecoded(header.slice(EXTRA_PREFIX.length)), headerValues(request, header)]),
  );
  const hasExtra = Object.keys(extra).length > 0;
  if (name !== '') return { name, uid, groups, ...(hasExtra && { extra }) };
  if (uid === undefined && groups.length === 0 && !hasExtra) return undefined;
  // The message shows the request in Go's syntax, as upstream's does.
  const list = groups.length === 0 ? '(nil)' : `{${groups.map((group) => JSON.stringify(group)).join(', ')}}`;
  const map = hasExtra ? JSON.stringify(extra) : '(nil)';
  const fields = `UID:${JSON.stringify(uid ?? '')}, Groups:[]string${list}, Extra:map[string][]string${map}`;
  throw errors.badRequest(
    `requested &user.DefaultInfo{Name:"", ${fields}} without impersonating a user name`,
  );
}
