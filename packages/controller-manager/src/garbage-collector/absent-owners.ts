import type { OwnerReference } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

/**
 * A bounded cache of owners that the API server reported as missing. Entries never become stale, because uids are not reused. The
 * key includes the kind, name and namespace, so that an incorrect reference to a live owner does not affect dependents with a
 * correct one.
 */
export class AbsentOwners {
  readonly #keys = new Set<string>();

  has(owner: Cached<OwnerReference>, namespace: string | undefined): boolean {
    return this.#keys.has(keyOf(owner, namespace));
  }
  add(owner: Cached<OwnerReference>, namespace: string | undefined): void {
    this.#keys.add(keyOf(owner, namespace));
    if (this.#keys.size <= ABSENT_OWNERS_MAX) return;
    const [oldest] = this.#keys;
    if (oldest !== undefined) this.#keys.delete(oldest);
  }
}

function keyOf({ apiVersion, kind, name, uid }: Cached<OwnerReference>, namespace = ''): string {
  return [apiVersion, kind, namespace, name, uid].join(' ');
}

const ABSENT_OWNERS_MAX = 1000;
