import { timingSafeEqual } from 'node:crypto';
import { Secret } from '@kubelab/api';
import type { Clock } from '@kubelab/component-base';
import type { FoundToken, TokenAuthenticator } from '../../contracts/authenticator.ts';
import type { Lookup } from '../../objects/lookup.ts';

const GROUP = 'system:bootstrappers';
const SHAPE = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;

/**
 * Authenticates bootstrap tokens, which new nodes use to request their first certificate. Each token is
 * stored in kube-system as a Secret named `bootstrap-token-<id>`.
 */
export class BootstrapTokens implements TokenAuthenticator {
  readonly #lookup: Lookup;
  readonly #clock: Clock;

  constructor({ lookup, clock }: { readonly lookup: Lookup; readonly clock: Clock }) {
    this.#lookup = lookup;
    this.#clock = clock;
  }

  async authenticate(token: string): Promise<FoundToken | undefined> {
    const [, id = '', secret = ''] = SHAPE.exec(token) ?? [];
    if (id === '') return undefined;
    const found = await this.#lookup.fresh(Secret, `kube-system/bootstrap-token-${id}`);
    if (found?.type !== 'bootstrap.kubernetes.io/token' || found.metadata.deletionTimestamp !== undefined)
      return undefined;
    const field = (name: string) => Buffer.from(found.data?.[name] ?? '', 'base64').toString();
    const held = Buffer.from(field('token-secret'));
    const given = Buffer.from(secret);
    if (held.length !== given.length || !timingSafeEqual(held, given) || field('token-id') !== id)
      return undefined;
    const expiration = field('expiration');
    // An invalid expiry time counts as expired.
    if (expiration !== '' && !(Date.parse(expiration) > this.#clock.now())) return undefined;
    if (field('usage-bootstrap-authentication') !== 'true') return undefined;
    const extra = field('auth-extra-groups')
      .split(',')
      .filter((group) => group !== '');
    if (!extra.every((group) => /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/.test(group)))
      return undefined;
    return { user: { name: `system:bootstrap:${id}`, groups: [GROUP, ...extra] }, audiences: undefined };
  }
}
