import { type KubeObject, semanticEqual } from '@kubelab/api';
import type { Call } from './call.ts';

/** Removes the owner references that repeat an earlier one exactly, and warns the client in upstream's words. */
export function dropRepeatedOwners(
  { warnings }: Pick<Call, 'warnings'>,
  { metadata }: KubeObject,
  when: 'before admission' | 'after admission',
): void {
  const { ownerReferences: all = [] } = metadata;
  if (all.length < 2) return;
  const repeated = new Set(
    [...Map.groupBy(all, ({ uid }) => uid).values()].flatMap((same) =>
      same.filter((reference) => same.find((other) => semanticEqual(other, reference)) !== reference),
    ),
  );
  if (repeated.size === 0) return;
  metadata.ownerReferences = all.filter((reference) => !repeated.has(reference));
  const uids = [...repeated].map(({ uid }) => uid).join(', ');
  warnings.add(
    `.metadata.ownerReferences contains duplicate entries${when === 'after admission' ? ' after mutating admission happens' : ''}; ` +
      `API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${uids}`,
  );
}
