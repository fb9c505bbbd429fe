/**
 * Validates the annotations with which a controller assigns its Jobs or Deployments to a Workload's template.
 */
import { invalid, ratcheted, required } from '../../field-errors.ts';
import type { KubeObject, NewMeta } from '../../meta.ts';
import type { Errors } from './checks.ts';

const PAIR = ['scheduling.k8s.io/workload-name', 'scheduling.k8s.io/group-template-name'];
/** Only Jobs use this one. */
export const PARENT_GROUP = 'scheduling.k8s.io/parent-compositepodgroup';

/** Requires both annotations or neither. `path` is the path of the metadata. */
export function* validateWorkloadPair(metadata: NewMeta | undefined, path: string): Errors {
  const annotations = metadata?.annotations ?? {};
  if (PAIR.every((key) => annotations[key] === undefined)) return;
  const why = `must be set to a non-empty value when ${PAIR.join(' or ')} is set`;
  for (const key of PAIR)
    if (!annotations[key]) yield* ratcheted([required(`${path}.annotations[${key}]`, why)]);
}

/** Validates the pair on create. An update can change neither the pair nor the `others`. */
export function* validateWorkloadAnnotations(
  { metadata }: KubeObject,
  old: KubeObject | undefined,
  ...others: string[]
): Errors {
  if (old === undefined) return yield* validateWorkloadPair(metadata, 'metadata');
  for (const key of [...PAIR, ...others]) {
    const value = metadata.annotations?.[key];
    if (value !== old.metadata.annotations?.[key])
      yield invalid(`metadata.annotations[${key}]`, value ?? '', 'field is immutable');
  }
}
