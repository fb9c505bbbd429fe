/** Warnings about amounts of storage and memory, which count whole bytes. */
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../generated/types.ts';
import { fractionWarnings } from '../kinds/shared/resources.ts';

const OLD_CLASS = 'volume.beta.kubernetes.io/storage-class';

export function* claimWarnings({ metadata, spec }: PersistentVolumeClaim): Iterable<string> {
  if (metadata.annotations?.[OLD_CLASS] !== undefined)
    yield `metadata.annotations[${OLD_CLASS}]: deprecated since v1.8; use "storageClassName" attribute instead`;
  if (spec !== undefined) yield* storageWarnings(spec, 'spec');
}

export function* storageWarnings({ resources }: PersistentVolumeClaimSpec, path: string): Iterable<string> {
  yield* fractionWarnings(resources?.requests, ['storage'], `${path}.resources.requests`);
  yield* fractionWarnings(resources?.limits, ['storage'], `${path}.resources.limits`);
}
