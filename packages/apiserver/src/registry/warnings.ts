import type { KubeObject } from '@kubelab/api';
import { warningsFor } from '@kubelab/api/server';
import type { Call } from './call.ts';
import type { Registry } from './registry.ts';

/** Adds the warnings about a valid object to the response: those of Kubernetes, then those about fields that kubelab does not implement. */
export function addWarnings(
  { resource, subresource, warnings }: Call,
  { gaps }: Registry,
  object: KubeObject,
  old: KubeObject | undefined,
): void {
  if (subresource === undefined) for (const text of warningsFor(resource, object, old)) warnings.add(text);
  if (subresource?.name !== 'status') for (const text of gaps.of(resource, object, old)) warnings.add(text);
}
