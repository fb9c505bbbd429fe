import { type KubeObject, semanticEqual } from '@kubelab/api';
import type { Call } from './call.ts';

const ADVICE =
  'API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests';

/**
 * Removes owner references that are identical to an earlier one, and warns the client. References that only
 * share a UID are kept.
 */
export function dropDuplicateOwnerReferences(
  call: Call,
  { metadata }: KubeObject,
  when: 'sent' | 'admitted',
): void {
  const all = metadata.ownerReferences;
  if (all === undefined || all.length < 2) return;
  const kept = new Map<string, typeof all>();
  const repeated: string[] = [];
  const distinct = all.filter((owner) => {
    const earlier = kept.get(owner.uid) ?? [];
    const isNew = !earlier.some((other) => semanticEqual(other, owner));
    if (isNew) kept.set(owner.uid, [...earlier, owner]);
    else repeated.push(owner.uid);
    return isNew;
  });
  if (repeated.length === 0) return;
  metadata.ownerReferences = distinct;
  const found = `contains duplicate entries${when === 'sent' ? '' : ' after mutating admission happens'}`;
  call.warnings.add(
    `.metadata.ownerReferences ${found}; ${ADVICE}; duplicate UID(s) observed: ${repeated.join(', ')}`,
  );
}
